using Hive.Primitives;

namespace Hive.Objects.Contracts;

/// <summary>Drones have seen writes that the cluster no longer has.</summary>
/// <param name="KeptUntil">The time of the last write that the cluster still has from before. Null if it is not known.</param>
/// <param name="SeenUntil">The time of the last lost write that a drone has seen. Null if it is not known.</param>
/// <param name="StoppedPods">As NAMESPACE/NAME.</param>
public sealed record RollbackFacts(Time? KeptUntil, Time? SeenUntil, IReadOnlyList<string> Nodes, IReadOnlyList<string> StoppedPods)
{
    /// <summary>The ConfigMap that holds these facts.</summary>
    public const string Namespace = "kube-system", Name = "cluster-went-back";
}

/// <summary>Drones refuse these queens, because they follow a later recovery or restore.</summary>
/// <param name="Began">About the time of that recovery or restore.</param>
public sealed record LaterEpochFacts(IReadOnlyList<string> Nodes, WallTime Began);
