using System.Text.Json.Nodes;
using Hive.Commands;
using Hive.Commands.Health;
using Hive.Diagnoses;
using Hive.Timeline;
using Xunit;

namespace Hive.Tests;

/// <summary>The command line reads the answers of servers of earlier and later releases.</summary>
public sealed class AnswerToleranceTests
{
    [Fact]
    public void Report_keeps_every_field_from_the_server_to_the_command()
    {
        var web = new ObjectName("apps", "v1", "deployments", "Deployment", "shop", "web");
        var diagnosis = new Diagnosis("id", "rule", web, "summary", "cause", "remedy")
        {
            Severity = Severity.Warning,
            Evidence = ["line"],
            Affected = [web],
            Since = new(DateTimeOffset.UnixEpoch, "user", 7, "text"),
            Undo = new(web, 6),
        };
        var sent = new Report([diagnosis], Diagnoses.Health.Unknown, "note", ["secrets"])
        {
            IsCut = true,
            HasMajority = false,
            FailedCalls = [new(web, 1, 2)],
        };

        Report read = Report.Read(sent.ToJson());

        Diagnosis found = Assert.Single(read.Diagnoses);
        Assert.Equal((diagnosis.Undo.Command, 6), (found.Undo?.Command, found.Undo?.Revision));
        Assert.Equal($"{sent.ToJson()}", $"{(read with { Diagnoses = [found with { Undo = diagnosis.Undo }] }).ToJson()}");
    }

    [Theory]
    [InlineData("{}", "State unknown.")]
    [InlineData("""{"verdict":"healthy","later":{"a":[1]}}""", "No trouble found.")]
    [InlineData("""{"verdict":"splendid","diagnoses":[null],"note":null,"unreadable":7,"cut":"no"}""", "State unknown.")]
    [InlineData("""{"majority":false,"note":"No majority."}""", "No majority.")]
    public void Report_with_missing_or_unknown_parts_is_printed(string answer, string text) =>
        Assert.Equal([text], DiagnosisText.Lines(Report.Read(JsonNode.Parse(answer)), ""));

    [Theory]
    [InlineData("{}")]
    [InlineData("""{"severity":"fatal"}""")]
    [InlineData("""{"severity":1,"object":null,"since":{"time":"soon"}}""")]
    public void Diagnosis_that_is_not_marked_as_a_warning_is_a_failure(string diagnosis)
    {
        Report report = Report.Read(JsonNode.Parse($$"""{"diagnoses":[{{diagnosis}}]}"""));

        Assert.Equal(Severity.Failure, Assert.Single(report.Diagnoses).Severity);
        Assert.Contains("  remedy     ", DiagnosisText.Lines(report, ""));
    }

    [Theory]
    [InlineData("{}", "Ok")]
    [InlineData("""{"verdict":"splendid"}""", "Ok")]
    [InlineData("""{"verdict":"unknown"}""", "Warning")]
    [InlineData("""{"verdict":"healthy","cut":true}""", "Warning")]
    public void Workloads_are_unknown_only_if_the_answer_says_so(string answer, string verdict)
    {
        var troubles = new ToldTroubles(new(200, JsonNode.Parse(answer)!.AsObject(), Client.Connections.Fate.Answered, ""));

        Assert.Equal(verdict, $"{troubles.OfWorkloads().Verdict}");
    }
}
