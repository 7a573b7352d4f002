namespace Hive.Diagnoses;

/// <summary>Drones have seen writes that the cluster no longer has.</summary>
/// <param name="KeptUntil">The time of the last write that the cluster still has from before. Null if it is not known.</param>
/// <param name="SeenUntil">The time of the last lost write that a drone has seen. Null if it is not known.</param>
/// <param name="StoppedPods">As NAMESPACE/NAME.</param>
public sealed record RollbackFacts(Time? KeptUntil, Time? SeenUntil, IReadOnlyList<string> Nodes, IReadOnlyList<string> StoppedPods)
{
    /// <summary>The ConfigMap that holds these facts.</summary>
    public const string Namespace = "kube-system", Name = "cluster-went-back";

    public Vital Judge()
    {
        string state = KeptUntil is { } kept ? $"their state of {kept}" : "an earlier state";
        string until = SeenUntil is { } seen ? $" until {seen}" : "";
        string found = $"the queens went back to {state}, as after the restore of a machine's snapshot. "
            + $"Later writes are lost, which these nodes had seen{until}: {Words.List(Nodes)}. "
            + $"Pods that the queens no longer know were stopped: {Words.List(StoppedPods)}";
        string advice = "apply the lost changes again, or restore a newer backup. The nodes keep the folders of forgotten claims: "
            + $"see {ShellCommand.Cite($"hive volume list")}. "
            + $"Then end this trouble with {ShellCommand.Cite($"hive delete configmap {Name} -n {Namespace}")}";
        return new Vital("cluster-went-back", Severity.Failure, "went back to an earlier state", found, advice);
    }
}

/// <summary>Drones refuse these queens, because they follow a later recovery or restore.</summary>
/// <param name="Began">About the time of that recovery or restore.</param>
public sealed record LaterEpochFacts(IReadOnlyList<string> Nodes, WallTime Began)
{
    public Vital Judge()
    {
        var began = Time.From(new DateTimeOffset(Began.Ticks, TimeSpan.Zero));
        string found = $"the cluster was recovered or restored at {began}, and these queens have the state from before. "
            + $"These nodes keep their pods, and take no orders from them: {Words.List(Nodes)}";
        string advice = "if the recovered queens still run, stop these queens, and let them join again. "
            + $"To go on with this state instead, stop the queens, and run {ShellCommand.Cite($"hive recover")} on one of them";
        return new Vital("nodes-follow-recovery", Severity.Failure, "are refused by nodes", found, advice);
    }
}
