using Hive.Objects.Contracts;

namespace Hive.Diagnoses;

/// <summary>Describes the troubles of queens whose history differs from what drones have seen.</summary>
public static class HistoryVitals
{
    public static Vital Judge(this RollbackFacts facts)
    {
        string state = facts.KeptUntil is { } kept ? $"their state of {kept}" : "an earlier state";
        string until = facts.SeenUntil is { } seen ? $" until {seen}" : "";
        string found = $"the queens went back to {state}, as after the restore of a machine's snapshot. "
            + $"Later writes are lost, which these nodes had seen{until}: {Words.List(facts.Nodes)}. "
            + $"Pods that the queens no longer know were stopped: {Words.List(facts.StoppedPods)}";
        string delete = ShellCommand.Cite($"hive delete configmap {RollbackFacts.Name} -n {RollbackFacts.Namespace}");
        string advice = "apply the lost changes again, or restore a newer backup. The nodes keep the folders of forgotten claims: "
            + $"see {ShellCommand.Cite($"hive volume list")}. "
            + $"Then end this trouble with {delete}";
        return new Vital("cluster-went-back", Severity.Failure, "went back to an earlier state", found, advice);
    }

    public static Vital Judge(this LaterEpochFacts facts)
    {
        var began = Time.From(new DateTimeOffset(facts.Began.Ticks, TimeSpan.Zero));
        string found = $"the cluster was recovered or restored at {began}, and these queens have the state from before. "
            + $"These nodes keep their unfenced pods, and take no orders from them: {Words.List(facts.Nodes)}";
        string advice = "if the recovered queens still run, stop these queens, and let them join again. "
            + "To go on with this state instead, stop the queens, run `hive recover --cluster FILE --name QUEEN` on one, and start it";
        return new Vital("nodes-follow-recovery", Severity.Failure, "are refused by nodes", found, advice);
    }
}
