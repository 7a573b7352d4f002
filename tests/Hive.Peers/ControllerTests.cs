using Hive.Scenarios;
using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.Peers;

/// <summary>Records the scenarios of Hive.Scenarios on Kubernetes, and compares Hive with it in generated ones.</summary>
public sealed class ControllerTests(ITestOutputHelper output)
{
    /// <summary>
    /// Kubernetes' controllers sometimes act on an old cache, and then make a pod too many or report a
    /// conflict. So Kubernetes plays a scenario that differs again, in at most this many runs.
    /// </summary>
    private const int Runs = 3;

    private static readonly bool RecordsAgain = Environment.GetEnvironmentVariable("HIVE_RECORD") == "all";
    private static readonly bool RecordsOnlyNew = Environment.GetEnvironmentVariable("HIVE_RECORD") == "new";

    [Fact]
    public async Task Kubernetes_shows_what_was_recorded()
    {
        Scenario[] all = Scenario.Written();
        var recordings = Recordings.OfWritten();
        Scenario[] open = [.. all.Where(one => one.IsSelected && !(RecordsOnlyNew && recordings.Find(one) is not null))];
        List<string> problems = [], changes = [];
        for (int run = 0; run < Runs && open.Length > 0; run++)
        {
            var recorder = new Recorder();
            await recorder.RecordAsync(open);
            recordings.Save(recorder.Recorded.Where(one => RecordsAgain || recordings.Find(one.Key) is null).ToDictionary(), all);
            var found = recorder.Recorded.ToDictionary(one => one.Key, one => FirstChanges(one.Key, recordings.Find(one.Key)!, one.Value));
            problems.AddRange(recorder.Problems);
            (open, changes) = ([.. found.Keys.Where(one => found[one].Length > 0)], [.. found.Values.SelectMany(lines => lines)]);
            changes.ForEach(output.WriteLine);
        }
        AssertNone([.. problems, .. changes]);
    }

    [Fact]
    public async Task Hive_sends_the_routine_requests_of_every_scenario()
    {
        Scenario[] selected = [.. Scenario.Written().Where(one => one.IsSelected)];

        Dictionary<string, string> found = await Replay.AllAsync(selected, Recordings.OfWritten(), routineInOneOf: 1);

        AssertNone([.. found.Values.Where(problems => problems.Length > 0)]);
    }

    [Fact]
    public async Task Hive_acts_as_Kubernetes_in_seeded_scenarios()
    {
        var recordings = new Recordings(Path.Combine(Tool.Repository, "artifacts", "scenarios"));
        Scenario[] all = [.. Enumerable.Range(Seeds.Number, Seeds.Cases).Select(SeededScenario.Of)];
        Scenario[] open = [.. all.Where(one => one.IsSelected)];
        Dictionary<Scenario, string> differing = [];
        for (int run = 0; run < (RecordsOnlyNew || RecordsAgain ? 1 : Runs); run++)
        {
            bool isRepeated = RecordsAgain || run > 0;
            Dictionary<Scenario, Recording?> earlier = open.ToDictionary(one => one, recordings.Find);
            foreach (Scenario[] batch in open.Where(one => isRepeated || recordings.Find(one) is null).Chunk(SeededScenario.PerCluster))
            {
                var recorder = new Recorder();
                await recorder.RecordAsync(batch);
                recordings.Save(recorder.Recorded, all);
                foreach (string problem in recorder.Problems) output.WriteLine(problem);
            }
            // Hive plays each behaviour of Kubernetes once. If Kubernetes repeats itself, the difference stands.
            Scenario[] unplayed = run == 0 ? open : [.. open.Where(one => IsOther(one, earlier[one], recordings.Find(one)))];
            foreach (Scenario one in unplayed) differing.Remove(one);
            foreach ((Scenario one, string problems) in await ReplayAsync(unplayed, recordings)) differing[one] = problems;
            output.WriteLine($"{differing.Count} of {open.Length} seeds differ");
            open = [.. differing.Keys];
        }
        AssertNone([.. differing.Select(one => $"{one.Key.FullName}: {SeededScenario.StepsOf(one.Key)}\n{one.Value}")]);
    }

    private static async Task<Dictionary<Scenario, string>> ReplayAsync(Scenario[] seeded, Recordings recordings)
    {
        var differing = new Dictionary<Scenario, string>();
        foreach (Scenario[] batch in seeded.Chunk(SeededScenario.PerCluster))
        {
            Dictionary<string, string> found = await Replay.AllAsync(batch, recordings, routineInOneOf: 10);
            foreach (Scenario seed in batch.Where(one => found[one.FullName].Length > 0)) differing[seed] = found[seed.FullName];
        }
        return differing;
    }

    private static bool IsOther(Scenario scenario, Recording? before, Recording? now) =>
        now is not null && (before is null || FirstChanges(scenario, before, now).Length > 0);

    private static void AssertNone(List<string> problems) => Assert.True(problems.Count == 0, string.Join('\n', problems));

    private static string[] FirstChanges(Scenario scenario, Recording before, Recording now) => before.Observations
        .Zip(now.Observations, (old, seen) => KnownDifferences.BetweenRuns.Unlisted(scenario, old, seen)
            .Select(line => $"{scenario.FullName} @{old.Label} {line}").ToArray())
        .FirstOrDefault(lines => lines.Length > 0, []);
}
