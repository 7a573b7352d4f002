using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Hive.TestKit;

namespace Hive.Scenarios;

/// <summary>Plays one scenario on Hive. After each step it waits until Hive shows what Kubernetes showed.</summary>
internal sealed class Replay(Scenario scenario, Recording? recording, bool hearsRoutine)
{
    private const int SideBySide = 40;

    /// <summary>With this variable, a step gives up after that many seconds, and the scenario goes on to show more differences.</summary>
    private static readonly TimeSpan? Patience = Environment.GetEnvironmentVariable("HIVE_SCENARIO_SECONDS") is { Length: > 0 } seconds
        ? TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture))
        : null;

    private static readonly int MostFailedSteps = Patience is null ? 1 : 3;

    private static readonly Regex Routine = new($"^lacks Requests: ({Stage.RoutineRequests}) by ");

    private readonly HashSet<string> _reported = [];
    private readonly List<string> _problems = [];
    private Scene? _scene;

    /// <summary>Plays all scenarios on a new queen. Returns the problems of each by its full name.</summary>
    /// <param name="routineInOneOf">Routine requests are compared in one of this many scenarios, and in all with a refusal.</param>
    public static async Task<Dictionary<string, string>> AllAsync(Scenario[] scenarios, Recordings recordings, int routineInOneOf)
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 0);
        await using var stage = new Stage(cluster, cluster.Api(cluster.Queens[0]), node => OpenSessionAsync(cluster, node));
        await stage.OpenAsync();
        bool HearsRoutine(Scenario one) =>
            Convert.ToInt64(one.Digest, 16) % routineInOneOf == 0 || one.Steps.Any(step => step.Any(act => act.ContainsKey("refuse")));
        var replays = scenarios.ToDictionary(one => one.FullName, one => new Replay(one, recordings.Find(one), HearsRoutine(one)));
        var options = new ParallelOptions { MaxDegreeOfParallelism = SideBySide };
        await Parallel.ForEachAsync(replays.Values, options, async (replay, _) => await replay.PlayAsync(stage));
        // When the controllers have filled a further namespace, they have seen the last step of every scenario.
        await stage.NewSceneAsync();
        return replays.ToDictionary(replay => replay.Key, replay => replay.Value.Verdict());
    }

    /// <summary>A session without a lease, so that no pause of the machine ends it.</summary>
    private static async Task OpenSessionAsync(TestCluster cluster, string node)
    {
        byte[] key = Encoding.UTF8.GetBytes(Objects.HiveKeys.Sessions + node);
        byte[] session = """{"nodeUid":"","bootId":"","lease":""}"""u8.ToArray();
        await Poll.UntilAsync(async () => (await cluster.Store.PutAsync(key, session, default)).Error is null, $"{node} has a session");
    }

    private async Task PlayAsync(Stage stage)
    {
        try
        {
            if (recording is null) throw new InvalidDataException("these steps have no recording; make it with ./test peers");
            _scene = await stage.NewSceneAsync(hearsRoutine);
            var expected = new Queue<Observation>(recording.Observations);
            await foreach ((string label, _) in new Player(stage, _scene, scenario).PlayAsync())
            {
                if (!expected.TryDequeue(out Observation? next) || next.Label != label)
                {
                    throw new InvalidDataException($"the nodes have other work than in Kubernetes before {label}");
                }
                await UntilEqualAsync(_scene, next);
                // A state that Hive only passes through is no match.
                await UntilNextSecondAsync();
                await UntilEqualAsync(_scene, next);
                if (_problems.Count >= MostFailedSteps) return;
            }
        }
        catch (InvalidDataException problem)
        {
            _problems.Add($"{scenario.FullName}: {problem.Message}");
        }
    }

    /// <summary>Objects hold times in whole seconds. A step in the same second would not change a time, and so would not own it.</summary>
    private static Task UntilNextSecondAsync()
    {
        long second = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        return Poll.UntilAsync(() => DateTimeOffset.UtcNow.ToUnixTimeSeconds() > second, "the next second begins");
    }

    private async Task UntilEqualAsync(Scene scene, Observation expected)
    {
        long compared = -1;
        try
        {
            await Poll.UntilAsync(() =>
            {
                if (compared == scene.Version) return false;
                compared = scene.Version;
                return !Differences(expected).Any();
            }, "Hive shows the recorded state", Patience);
        }
        catch (TimeoutException)
        {
            Report(expected, expected.Label);
        }
    }

    private IEnumerable<string> Differences(Observation expected) =>
        KnownDifferences.OfHive.Unlisted(scenario, expected, _scene!.Observe(""))
            .Where(line => !_reported.Contains(line) && (hearsRoutine || !Routine.IsMatch(line)));

    private void Report(Observation expected, string when)
    {
        string[] lines = [.. Differences(expected).OrderBy(line => line.Split(' ', 2)[1], StringComparer.Ordinal)];
        _reported.UnionWith(lines);
        if (lines.Length > 0) _problems.Add(string.Join('\n', lines.Select(line => $"{scenario.FullName} @{when} {line}")));
    }

    /// <summary>Checks that the last state has stayed, and returns all problems.</summary>
    private string Verdict()
    {
        if (_problems.Count == 0) Report(recording!.Observations[^1], "end");
        return string.Join('\n', _problems);
    }
}
