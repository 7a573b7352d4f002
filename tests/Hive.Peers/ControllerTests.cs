using Hive.EndToEnd.World;
using Hive.Scenarios;
using Xunit;

namespace Hive.Peers;

/// <summary>Records the scenarios of Hive.Scenarios on Kubernetes, and compares Hive with it in generated ones.</summary>
public sealed class ControllerTests
{
    private static readonly bool RecordsAgain = Environment.GetEnvironmentVariable("HIVE_RECORD") == "all";
    private static readonly bool RecordsOnlyNew = Environment.GetEnvironmentVariable("HIVE_RECORD") == "new";

    [Fact]
    public async Task Kubernetes_shows_what_was_recorded()
    {
        Scenario[] all = Scenario.Written();
        var recordings = Recordings.OfWritten();
        var recorder = new Recorder();

        await recorder.RecordAsync([.. all.Where(one => one.IsSelected && !(RecordsOnlyNew && recordings.Find(one) is not null))]);

        recordings.Save(recorder.Recorded.Where(one => RecordsAgain || recordings.Find(one.Key) is null).ToDictionary(), all);
        AssertNone([.. recorder.Problems, .. recorder.Recorded.SelectMany(one => FirstChanges(one.Key, recordings.Find(one.Key)!, one.Value))]);
    }

    [Fact]
    public async Task Hive_acts_as_Kubernetes_in_seeded_scenarios()
    {
        var recordings = new Recordings(Path.Combine(Tool.Repository, "artifacts", "scenarios"));
        Scenario[] all = [.. Enumerable.Range(Seeds.Number, Seeds.Cases).Select(SeededScenario.Of)];
        Scenario[] selected = [.. all.Where(one => one.IsSelected)];
        var problems = new List<string>();
        foreach (Scenario[] batch in selected.Where(one => RecordsAgain || recordings.Find(one) is null).Chunk(SeededScenario.PerCluster))
        {
            var recorder = new Recorder();
            await recorder.RecordAsync(batch);
            recordings.Save(recorder.Recorded, all);
            problems.AddRange(recorder.Problems);
        }
        foreach (Scenario[] batch in selected.Where(_ => !RecordsOnlyNew).Chunk(SeededScenario.PerCluster))
        {
            Dictionary<string, string> found = await Replay.AllAsync(batch, recordings);
            problems.AddRange(batch.Where(one => found[one.FullName].Length > 0)
                .Select(one => $"{one.FullName}: {SeededScenario.StepsOf(one)}\n{found[one.FullName]}"));
        }
        AssertNone(problems);
    }

    private static void AssertNone(List<string> problems) => Assert.True(problems.Count == 0, string.Join('\n', problems));

    private static string[] FirstChanges(Scenario scenario, Recording before, Recording now) => before.Observations
        .Zip(now.Observations, (old, seen) => KnownDifferences.BetweenRuns.Unlisted(scenario, old, seen)
            .Select(line => $"{scenario.FullName} @{old.Label} {line}").ToArray())
        .FirstOrDefault(lines => lines.Length > 0, []);
}
