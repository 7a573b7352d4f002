using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Scenarios;
using Hive.TestKit;

namespace Hive.Peers;

/// <summary>
/// Plays scenarios on a new Kubernetes, and notes what it shows. All take their steps together, when
/// the whole cluster is quiet. A single quiet namespace might only be waiting in a controller's queue.
/// </summary>
internal sealed class Recorder
{
    /// <summary>Together 2.5 s. The controller of Jobs collects changes for a second, and may do so twice.</summary>
    private const int QuietTicks = 25;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(100);

    private volatile TaskCompletionSource _quiet = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _steps;

    public ConcurrentDictionary<Scenario, Recording> Recorded { get; } = [];

    public ConcurrentQueue<string> Problems { get; } = [];

    public async Task RecordAsync(Scenario[] scenarios)
    {
        await using TestCluster files = await TestCluster.CreateAsync(Tool.Hive, [], queens: 1, drones: 0);
        await using var peer = new KubernetesPeer(files);
        await peer.StartAsync("--disable-admission-plugins=TaintNodesByCondition", "--enable-priority-and-fairness=false");
        await using var stage = new Stage(files, new Uri(peer.Address), _ => Task.CompletedTask);
        await stage.OpenAsync();
        peer.StartControllers(
            "--controllers=*,-ttl,tokencleaner", "--allocate-node-cidrs", "--cluster-cidr=10.42.0.0/16", "--node-monitor-period=1s",
            "--node-monitor-grace-period=24h", "--horizontal-pod-autoscaler-sync-period=1s", "--pvclaimbinder-sync-period=1s");
        await UntilControllersRunAsync(stage);
        Task<Scene?[]> playing = Task.WhenAll(scenarios.Select(scenario => PlayAsync(stage, scenario)));
        while (!playing.IsCompleted)
        {
            await UntilQuietAsync(stage);
            Interlocked.Exchange(ref _quiet, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
        foreach ((Scenario scenario, Scene? scene) in scenarios.Zip(await playing))
        {
            if (scene is not null) CheckEnd(scenario, scene);
        }
    }

    /// <summary>The garbage collector is the last to begin its work.</summary>
    private static async Task UntilControllersRunAsync(Stage stage)
    {
        Scene scene = await stage.NewSceneAsync();
        JsonObject probe = UsualObjects.Expand(new() { ["deployment"] = "probe" });
        probe["spec"]!["template"]!["spec"]!["nodeSelector"] = null;
        (await stage.CreateAsync(scene.Namespace, probe)).Check();
        await Poll.UntilAsync(() => scene.Find("Pod").Any(pod => pod.Value.Text("spec", "nodeName").Length > 0), "the scheduler runs");
        (await stage.SendAsync(HttpMethod.Delete, stage.Resource("deployment").ObjectPath(scene.Namespace, "probe"), null)).Check();
        await Poll.UntilAsync(() => scene.Find("ReplicaSet").Length == 0, "the garbage collector runs");
    }

    /// <summary>Counts ticks in which the server answered, so that a pause of the machine is not taken for quiet.</summary>
    private async Task UntilQuietAsync(Stage stage)
    {
        long last = -1;
        for (int quiet = 0, all = 0; quiet < QuietTicks; all++)
        {
            if (all * Tick > 3 * Poll.Limit) throw new TimeoutException("a scenario keeps Kubernetes busy");
            await Task.Delay(Tick);
            await stage.SendAsync(HttpMethod.Get, "/api/v1/namespaces/default", null);
            long version = stage.Version + Interlocked.Read(ref _steps);
            (quiet, last) = (version == last ? quiet + 1 : 0, version);
        }
    }

    private async Task<Scene?> PlayAsync(Stage stage, Scenario scenario)
    {
        try
        {
            Scene scene = await stage.NewSceneAsync();
            var observations = new List<Observation>();
            await foreach ((string label, JsonObject[] actions) in new Player(stage, scene, scenario).PlayAsync())
            {
                foreach (JsonObject action in actions) await AwaitTimersAsync(scene, action);
                Interlocked.Increment(ref _steps);
                await _quiet.Task;
                observations.Add(scene.Observe(label));
            }
            Recorded[scenario] = new Recording(scenario.Digest, observations);
            return scene;
        }
        catch (Exception problem) when (problem is InvalidDataException or TimeoutException)
        {
            Problems.Enqueue($"{scenario.FullName}: {problem.Message}");
            return null;
        }
    }

    private static async Task AwaitTimersAsync(Scene scene, JsonObject action)
    {
        await Task.Delay(TimeSpan.FromSeconds(Scenario.Number(action["wait"])));
        if ((string?)action["until"] is not { } pattern) return;
        await Poll.UntilAsync(() => scene.Observe("").Lines.Any(line => Regex.IsMatch(line, pattern)), $"Kubernetes shows {pattern}");
    }

    private void CheckEnd(Scenario scenario, Scene scene)
    {
        foreach (string line in KnownDifferences.BetweenRuns.Unlisted(scenario, Recorded[scenario].Observations[^1], scene.Observe("")))
        {
            Problems.Enqueue($"{scenario.FullName} needs `wait` or `until`, because after its end Kubernetes {line}");
            Recorded.TryRemove(scenario, out _);
        }
    }
}
