using Hive.Jepsen.Members;

namespace Hive.Jepsen.Nemeses;

/// <summary>
/// Restores a minority from snapshots of its machines. Nothing on those machines shows that they went
/// back. The other members are a majority with each acknowledged write, so no write may be lost.
/// </summary>
public sealed class GoBackNemesis : INemesis
{
    public string Name => "go-back";

    public MemberNeeds Needs => MemberNeeds.None;

    public bool NeedsRecovery => true;

    public bool TakesState => true;

    public async Task<Fault> BeginAsync(FaultContext context)
    {
        Cluster cluster = context.Cluster;
        int[] victims = context.Minority();
        Damage[] snapshots = await TakeSnapshotsAsync(cluster, victims);
        await cluster.HoldDownAsync(victims);

        // A majority that acknowledges a write without the victims has all earlier writes too.
        int witness = Enumerable.Range(0, cluster.Size).Except(victims).First();
        bool isMajorityCurrent = await cluster.TryUntilWrittenAsync(witness);
        string Restore(int victim, Damage snapshot) => $"{Cluster.Name(victim)}: {snapshot(cluster.Files(victim), context.Random)}";
        string what = isMajorityCurrent
            ? string.Join("; ", victims.Zip(snapshots, Restore))
            : $"{FaultContext.Names(victims)} only killed, because the others acknowledged too few writes";

        return new Fault(what, () =>
        {
            cluster.LetGo(victims);
            return Task.CompletedTask;
        });
    }

    /// <summary>The victims work on afterwards, so that they acknowledge entries which their snapshots lack.</summary>
    private static async Task<Damage[]> TakeSnapshotsAsync(Cluster cluster, int[] victims)
    {
        await cluster.HoldDownAsync(victims);
        Damage[] snapshots = [.. victims.Select(victim => Damages.SnapshotOf(cluster.Files(victim)))];
        cluster.LetGo(victims);
        await Task.WhenAll(victims.Select(cluster.TryUntilListeningAsync));
        await Task.WhenAll(victims.Select(cluster.TryUntilWrittenAsync));
        return snapshots;
    }
}
