using Hive.Commands.Waiting;
using Hive.Compose;
using Hive.Context;
using Hive.Objects;
using Hive.Operations.Verdicts;
using Hive.Terminal;
using Hive.Transfer.Reading;
using Hive.Transfer.Verdicts;

namespace Hive.Commands.Applying;

/// <summary>Waits until the nodes have looked at the images of applied services, and reports each <c>VOLUME</c> without a mount.</summary>
internal sealed class ImageVolumeSearch(CommandContext context, WaitOptions wait, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan SilentFor = TimeSpan.FromSeconds(3);

    private readonly RolloutSurvey _survey = new(context.Client, WaitGoal.Started, ConsoleReporter.Instance, cancellation);
    private readonly HashSet<string> _searched = [];

    /// <summary>
    /// Returns the unmounted paths by service. It gives up on a service that cannot start for another
    /// reason. That loses no data, because the node holds the pod back until a later apply.
    /// </summary>
    public async Task<Dictionary<string, string[]>> RunAsync(IEnumerable<ServicePlan> services)
    {
        Dictionary<WaitTarget, string> open = services
            .Where(service => service.KeepsImageVolumes && !_searched.Contains(service.Name))
            .ToDictionary(service => WaitTarget.Of(service.Workload.Document), service => service.Name);
        _searched.UnionWith(open.Values);

        var found = new Dictionary<string, string[]>();
        var verdict = new WaitVerdict(wait.Timeout, wait.Settle);
        long start = TimeProvider.System.GetTimestamp();
        while (open.Count > 0)
        {
            List<RolloutState> states = await _survey.LookAsync([.. open.Keys]);
            TimeSpan waited = TimeProvider.System.GetElapsedTime(start);
            verdict.Observe(states, waited);
            foreach (RolloutState state in states)
            {
                string[] paths = await FindUnmountedAsync(state);
                if (paths.Length > 0) found[open[state.Target]] = paths;
                if (paths.Length > 0 || state.Stage == RolloutStage.Done) open.Remove(state.Target);
                else if (waited > SilentFor) _survey.Show(state);
            }
            foreach (WaitTarget failed in verdict.Failures.Select(failure => failure.Target).Where(open.ContainsKey))
            {
                open.Remove(failed);
                await Console.Error.WriteLineAsync($"Warning: {failed} has not started. If its image has a VOLUME, it needs another apply");
            }
            if (open.Count > 0) await Task.Delay(Pause, cancellation);
        }
        return found;
    }

    /// <summary>Only a pod that its node holds back names such paths.</summary>
    private async Task<string[]> FindUnmountedAsync(RolloutState state)
    {
        if (state.Stage == RolloutStage.Done || state.Pods.Count == 0) return [];
        try
        {
            Pod[] pods = await new ObjectReader(context.Client, state.Target.Namespace, cancellation).ListAsync<Pod>();
            return [.. pods.Where(state.Has).SelectMany(ImageVolumeGuard.UnmountedPaths)];
        }
        catch (RefusalException refusal) when (refusal.IsPassing)
        {
            // The next look asks again.
            return [];
        }
    }
}
