using System.Diagnostics;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations.Verdicts;
using Hive.Terminal;
using Hive.Transfer.Reading;
using Hive.Transfer.Verdicts;

namespace Hive.Commands.Upgrading;

/// <summary>
/// Compares the queens' verdict on all workloads before and after an upgrade. A machine's own trial
/// tolerates single pods that fail, so this names their workloads.
/// </summary>
internal sealed class ServingWorkloads(KubernetesClient client, CancellationToken cancellation)
{
    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    private HashSet<WaitTarget> _served = [];

    public static IEnumerable<RolloutState> FindLost(IReadOnlySet<WaitTarget> served, IEnumerable<RolloutState> present) =>
        present.Where(state => state.Stage != RolloutStage.Done && served.Contains(state.Target));

    public async Task RememberAsync()
    {
        // A Deployment stands for its ReplicaSets.
        IEnumerable<RolloutState> judged = (await AskAsync()).Where(state => state.Target.Kind != nameof(ReplicaSet));
        _served = [.. judged.Where(state => state.Stage == RolloutStage.Done).Select(state => state.Target)];
    }

    /// <summary>Waits a while for the workloads that served before, and warns of each that does not return.</summary>
    public async Task WarnOfLostAsync()
    {
        var waited = Stopwatch.StartNew();
        RolloutState[] lost = [.. FindLost(_served, await AskAsync())];
        if (lost.Length > 0) Console.WriteLine("waiting for workloads that were ready before the upgrade");
        while (lost.Length > 0 && waited.Elapsed < WaitVerdict.LongestHindrance)
        {
            await Task.Delay(Round, cancellation);
            lost = [.. FindLost(_served, await AskAsync())];
        }
        foreach ((WaitTarget target, _, string text) in lost)
        {
            string why = ShellCommand.Cite($"hive why -n {target.Namespace} {target}");
            ConsoleReporter.Instance.Warn($"{target} was ready before the upgrade, and is not now: {text}. {why} says why");
        }
    }

    /// <summary>The upgrade does not depend on the answer, so a refusal is only a warning.</summary>
    private async Task<IReadOnlyList<RolloutState>> AskAsync()
    {
        try
        {
            var question = new RolloutQuestion(Namespace: "", WaitGoal.Ready, Targets: []);
            return (await new RolloutReader(client, cancellation).AskAsync(question)).Items;
        }
        catch (RefusalException refusal)
        {
            ConsoleReporter.Instance.Warn($"the workloads before and after the upgrade are not compared: {refusal.Message}");
            return [];
        }
    }
}
