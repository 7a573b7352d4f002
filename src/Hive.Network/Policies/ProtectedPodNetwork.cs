using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Network.Pods;

namespace Hive.Network.Policies;

/// <summary>
/// A pod network in which the network policies of each pod are in force before its first packet.
/// </summary>
internal sealed class ProtectedPodNetwork(PodNetwork pods, PolicyEnforcer policies) : IPodNetwork
{
    public string Problem => pods.Problem;

    public string BrokenPaths => pods.BrokenPaths;

    public bool HasProvenEncryption => pods.HasProvenEncryption;

    public event Action? Changed
    {
        add => pods.Changed += value;
        remove => pods.Changed -= value;
    }

    public ImmutableArray<PodUid> Connected => pods.Connected;

    public void Identify(PodIdentity pod) => pods.Identify(pod);

    public OrderOutcome Reserve(SandboxSpec sandbox)
    {
        OrderOutcome reserved = pods.Reserve(sandbox);
        if (reserved.Result == OrderResult.Done) policies.Prepare(sandbox.Pod.Uid);
        return reserved;
    }

    public async Task<OrderOutcome> ConnectAsync(SandboxSpec sandbox, string networkNamespace, CancellationToken cancellation)
    {
        OrderOutcome isProtected = await policies.ProtectAsync(sandbox.Pod.Uid, cancellation);
        return isProtected.Result == OrderResult.Done ? await pods.ConnectAsync(sandbox, networkNamespace, cancellation) : isProtected;
    }

    public AddressPair? AddressOf(PodUid pod, int attempt) => pods.AddressOf(pod, attempt);

    public void Release(PodUid pod)
    {
        policies.Forget(pod);
        pods.Release(pod);
    }
}
