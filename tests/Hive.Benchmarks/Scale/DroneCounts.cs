namespace Hive.Benchmarks.Scale;

/// <summary>What all simulated drones have seen since their start.</summary>
/// <param name="Late">Renewals without an answer in time.</param>
/// <param name="Lost">Sessions that ended although their drones renewed them. They are opened anew.</param>
/// <param name="Pods">Pods that the drones have received, in lists and as changes.</param>
/// <param name="Changes">Changes that the drones' networks have received.</param>
/// <param name="Lists">Lists that the drones' networks have received.</param>
internal sealed record DroneCounts(long Renewals, long Late, long Lost, long Pods, long Changes, long Lists)
{
    public DroneCounts Since(DroneCounts before) => new(
        Renewals - before.Renewals, Late - before.Late, Lost - before.Lost, Pods - before.Pods, Changes - before.Changes,
        Lists - before.Lists);
}
