using System.Text;
using System.Text.Json.Nodes;
using Hive.Commands;
using Hive.Commands.Applying;
using Hive.Commands.Health;
using Hive.Commands.TimeTravel;
using Hive.Diagnoses;
using Hive.Features.Plans;
using Hive.Features.Queens;
using Hive.Objects.Contracts;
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

    [Theory]
    [InlineData("{}", "No pod would start or end.")]
    [InlineData("""{"pods":[{"fate":"moves"},{"fate":"ends","later":1}]}""", "0 would start, 1 would end, 0 would stay pending.")]
    public void Plan_without_marks_is_settled_and_an_unknown_fate_is_no_trouble(string answer, string summary)
    {
        var plan = PlanAnswer.Read(JsonNode.Parse(answer));
        using var output = new StringWriter();

        PlanText.WriteResult(output, plan);

        Assert.Contains(summary, $"{output}", StringComparison.Ordinal);
        Assert.DoesNotContain("still be changing", $"{output}", StringComparison.Ordinal);
        Assert.False(PlanText.HasTrouble(plan));
    }

    [Fact]
    public void Timeline_shows_an_unknown_type_and_keeps_nulls_within_values()
    {
        var page = TimelinePage.Read(JsonNode.Parse("""
            {"entries":[{"type":"repaired"},{"type":"changed","changes":[{"path":".a","before":null,"after":{"b":[null]}}]}]}
            """));
        using var output = new StringWriter();

        new TimelineTable(objects: true, namespaces: true, wide: true).Print(output, page.Entries);

        Assert.Contains("repaired", $"{output}", StringComparison.Ordinal);
        Assert.Contains(""".a: (none) -> {"b":[null]}""", $"{output}", StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_list_differs_from_an_empty_one_where_that_has_a_meaning()
    {
        Assert.Null(NodeImageAnswer.Read(JsonNode.Parse("""{"id":"a"}""")).Missing);
        Assert.Empty(NodeImageAnswer.Read(JsonNode.Parse("""{"missing":[]}""")).Missing!);
        Assert.Null(QueensAnswer.Read(JsonNode.Parse("""{"verdict":{"level":"later"}}""")).Queens);
    }

    [Fact]
    public void Shared_records_keep_their_wire_form()
    {
        const string Queens = """
            {"verdict":{"level":"l","text":"t"},"isCurrent":true,"lastChange":null,"revision":1,"term":2,"store":{"used":3,"quota":4},
            "queens":[{"name":"n","address":"a","role":"r","state":"s","answers":false,"lag":null,"problem":"","isSelf":true}]}
            """;
        const string Placement = """
            {"pod":"a/b","node":"","namedItsNode":false,"isThen":true,"revision":1,"best":"","stops":"","waits":"w","room":null,
            "nodes":[{"name":"n","score":0,"reasons":["r"]}]}
            """;

        Assert.Equal(Queens.ReplaceLineEndings(""), QueensAnswer.Read(JsonNode.Parse(Queens)).ToJson().ToJsonString());
        Assert.Equal(Placement.ReplaceLineEndings(""), Encoding.UTF8.GetString(PlacementAnswer.Read(JsonNode.Parse(Placement)).ToBytes()));
        Assert.Equal("""{"name":"n","path":"p"}""", new BranchAnswer("n", "p", Transaction: false).ToJson().ToJsonString());
    }
}
