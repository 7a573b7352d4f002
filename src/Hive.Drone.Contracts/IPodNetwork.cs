using System.Collections.Immutable;

namespace Hive.Drone.Contracts;

/// <summary>
/// Manages the network of this node's pods: each pod's address, the link into its network
/// namespace, and the routes to pods on other nodes. A pod's address is unique in the cluster.
/// Containers of all runtimes use the namespace that is connected here.
/// </summary>
public interface IPodNetwork
{
    /// <summary>
    /// The reason why no pod can be connected yet, for the node's condition. Empty if pods can be
    /// connected.
    /// </summary>
    string Problem { get; }

    /// <summary>Names the ready nodes whose pods cannot be reached from here, for the node's condition. Empty if there is none.</summary>
    string BrokenPaths { get; }

    /// <summary>True once all ready nodes have answered through WireGuard. <see cref="Changed"/> tells of it.</summary>
    bool HasProvenEncryption => false;

    /// <summary>Raised when <see cref="Problem"/> or <see cref="BrokenPaths"/> has changed.</summary>
    event Action? Changed;

    /// <summary>Pods that are connected now.</summary>
    ImmutableArray<PodUid> Connected { get; }

    /// <summary>Tells the namespace and name of a pod. The network lacks them for a pod that a release before 0.3.0 has connected.</summary>
    void Identify(PodIdentity pod);

    /// <summary>
    /// Reserves an address for a pod's sandbox, before the sandbox starts. The same sandbox always
    /// gets the same address.
    /// </summary>
    /// <returns>If Done, the value is the primary address.</returns>
    OrderOutcome Reserve(SandboxSpec sandbox);

    /// <summary>
    /// Connects the pod's empty network namespace to this node and assigns the reserved address.
    /// </summary>
    /// <param name="networkNamespace">The namespace's file, such as <c>/proc/123/ns/net</c>.</param>
    Task<OrderOutcome> ConnectAsync(SandboxSpec sandbox, string networkNamespace, CancellationToken cancellation);

    /// <summary>
    /// The addresses of a connected sandbox. Null if it is not connected, or if they no longer belong
    /// to this node.
    /// </summary>
    AddressPair? AddressOf(PodUid pod, int attempt);

    /// <summary>Releases everything that a pod uses, if anything.</summary>
    void Release(PodUid pod);
}
