using Hive.Jepsen.Members;

namespace Hive.Jepsen.Nemeses;

/// <summary>
/// All queens begin with an older release. Each fault restarts one of them with the program under
/// test and makes it the leader. At the end of the fault, a queen of the older release leads again.
/// After the last upgrade the restarts continue, so that the log of both releases is replayed.
/// </summary>
public sealed class UpgradeNemesis : INemesis
{
    public string Name => "upgrade";

    public MemberNeeds Needs => MemberNeeds.OlderRelease;

    public bool NeedsRecovery => true;

    public async Task<Fault> BeginAsync(FaultContext context)
    {
        Cluster cluster = context.Cluster;
        int? older = FirstOlder(context);
        int victim = older ?? context.Victim;
        await (context.Random.Next(2) == 0 ? cluster.HoldDownGentlyAsync(victim) : cluster.HoldDownAsync([victim]));
        cluster.Upgrade(victim);
        cluster.LetGo([victim]);
        await cluster.TryUntilListeningAsync(victim);
        await cluster.TryUntilServingAsync(victim, context.Duration);
        await TransferNemesis.HandOverAsync(cluster, victim);
        return new Fault($"{Cluster.Name(victim)} {(older is null ? "restarted" : "upgraded")} and asked to lead",
            () => FirstOlder(context) is { } next ? TransferNemesis.HandOverAsync(cluster, next) : Task.CompletedTask);
    }

    /// <summary>The first member from the victim on that still has the older release.</summary>
    private static int? FirstOlder(FaultContext context) => Enumerable.Range(context.Victim, context.Cluster.Size)
        .Select(member => member % context.Cluster.Size).Where(context.Cluster.IsOlder).Cast<int?>().FirstOrDefault();
}
