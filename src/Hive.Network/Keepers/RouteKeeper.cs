using System.Collections.Immutable;
using Hive.Network.Encryption;
using Hive.Network.Pods;
using Hive.Network.Policies;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;

namespace Hive.Network;

/// <summary>Keeps the routes to the pods of all nodes, with the policies and the encryption that protect them.</summary>
/// <param name="pods">Null without Hive's own pod network, like <paramref name="policies"/>.</param>
internal sealed class RouteKeeper(
    NetworkView view, PodNetwork? pods, PolicyEnforcer? policies, EncryptedNetwork encrypted, NodeNetworkOptions options)
{
    /// <summary>
    /// Brings the guards of the encryption up to date. Each part that sends traffic to other nodes calls
    /// this first. Returns false while a node that joins does not know whether to encrypt.
    /// </summary>
    public async Task<bool> TryGuardAsync(CancellationToken cancellation)
    {
        bool isJoining = view.Nodes.IsHeard && pods?.Nodes.IsEmpty != false;
        if (isJoining && !KnowsWhetherToEncrypt()) return false;
        await encrypted.KeepAsync(view.Changes, cancellation);
        return true;
    }

    /// <summary>Returns false if it must be tried again.</summary>
    public async Task<bool> ApplyAsync(LoopRun run)
    {
        // The guards are written for these nodes or for newer ones.
        bool hasNodes = view.Nodes.IsComplete;
        ImmutableArray<NodeRange> ranges = NodeRange.Of(view.Nodes.AllAnnounced());
        if (!await TryGuardAsync(run.Cancellation)) return false;
        if (pods is null || !hasNodes) return true;
        await pods.ApplyAsync(ranges, run.Cancellation);
        // The node's condition Ready reports this problem.
        if (pods.Problem.Length > 0) return false;
        if (await policies!.RefreshAsync(run.Cancellation) is not { } problem) return true;
        run.Fail($"the network policies are not in force: {problem}");
        return false;
    }

    /// <summary>Restores what other programs have removed from the kernel.</summary>
    public async Task RepairAsync(LoopRun run)
    {
        // Policies come first, so that no pod is reachable again before it is protected.
        if (policies is not null && await policies.RepairAsync(run.Cancellation) is { } problem)
        {
            options.Log.PoliciesRefused(problem);
            run.Fail($"the network policies are not in force: {problem}");
        }
        await encrypted.KeepAsync(run.Cancellation);
        if (pods is not null) await pods.RepairAsync(run.Cancellation);
    }

    /// <summary>Queens of an earlier release have no settings. Their refusal means "off" only while no node has a key.</summary>
    private bool KnowsWhetherToEncrypt() => options.AreSettingsHeard()
        || (options.AreSettingsRefused() && (encrypted.IsWanted || view.Nodes.All().All(node => TunnelIdentity.Of(node) is null)));
}
