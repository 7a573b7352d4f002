using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Runtimes.Process;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>
/// Keeps the node not ready until a trial pod has run. A runtime that runs containers needs no trial,
/// because a node that is not ready would take them out of their Services.
/// </summary>
internal sealed class RuntimeTrial(DroneOptions options)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(15);
    private RuntimeChoice? _passed;
    private volatile string _problem = "";

    /// <summary>Why no pod can run, and what to do. Empty if the trial has passed, or was not needed.</summary>
    public string Problem => _problem;

    /// <summary>Tries an engine that the drone may take. Returns null, or why no pod can run there.</summary>
    public async Task<string?> TryEngineAsync(RuntimeChoice engine, CancellationToken cancellation)
    {
        if (_passed == engine) return null;
        string folder = Path.Combine(options.DataDirectory, "trial");
        string? problem = await EngineTrial.RunAsync(engine, RuntimePlace.Of(options), folder, mayLink: true, cancellation);
        if (problem is null) _passed = engine;
        return problem;
    }

    /// <summary>Tries the runtime that the drone has taken. Call it before the drone's loop runs, because both list the pods.</summary>
    public async Task BeginAsync(IContainerRuntime runtime, CancellationToken cancellation)
    {
        try
        {
            if (runtime.Version.Length == 0) _problem = NodeKeeper.SilentRuntime;
            else await TryAsync(runtime, await runtime.ListOwnAsync(cancellation), cancellation);
        }
        catch (Exception failure) when (failure is RuntimeUnavailableException or IOException or UnauthorizedAccessException)
        {
            // The loop meets the same failure, and logs it.
            _problem = NodeKeeper.SilentRuntime;
        }
    }

    /// <summary>Repeats the trial until it passes.</summary>
    public async Task RunAsync(IContainerRuntime runtime, DroneLoop loop, LoopRun run)
    {
        while (_problem is { Length: > 0 } before)
        {
            await run.PauseAsync(before == NodeKeeper.SilentRuntime ? DroneLimits.LookEvery : Pause);
            if (!loop.RuntimeWell || runtime.Version.Length == 0) continue;
            await TryAsync(runtime, loop.View.Select(pod => pod.Observed).OfType<ObservedPod>(), run.Cancellation);
            if (_problem != before) loop.TellNodeChanged();
        }
    }

    private async Task TryAsync(IContainerRuntime runtime, IEnumerable<ObservedPod> pods, CancellationToken cancellation)
    {
        bool isProven = pods.SelectMany(pod => pod.Containers).Any(container => container.Phase == ContainerPhase.Running);
        // A built-in image runs without crun and runc, so it does not refute their failure.
        if (runtime is ProcessRuntime && _problem is not ("" or NodeKeeper.SilentRuntime)) isProven = false;
        string? problem = isProven ? null
            : runtime is ProcessRuntime builtIn ? await builtIn.TryPodAsync(cancellation)
            : await TryEngineAsync(RuntimeNames.Find(runtime.Name)!.Value, cancellation);
        if (problem is not null && problem != _problem) options.Log.Notice($"this node is not ready: {problem}");
        _problem = problem ?? "";
    }
}
