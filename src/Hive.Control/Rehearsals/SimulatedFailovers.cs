using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Rehearsals;

/// <summary>Gives the protected volumes of lost nodes to their standbys in a branch, as the leader would.</summary>
internal static class SimulatedFailovers
{
    public static void Apply(StoreBranch branch, IView view, IReadOnlyCollection<string> lost)
    {
        foreach (Stored<PersistentVolume> stored in view.All<PersistentVolume>().ToArray())
        {
            PersistentVolume volume = stored.Value;
            if (StandbyStorage.RecordOf(volume) is not { } record || !lost.Contains(record.Primary)) continue;

            // The leader has written each reason against a failover into the record.
            if (record is not { IsSettled: true, HasCopy: true, Problem: null, MaxLossSeconds: > 0, Standby: { } standby }) continue;
            if (lost.Contains(standby)) continue;

            PersistentVolume moved = volume with { Spec = volume.Spec with { NodeAffinity = LocalStorage.AffinityTo(standby) } };
            moved = StandbyStorage.With(moved, record with { Primary = standby, Standby = record.Primary });
            branch.Apply(new MutateCommand(new PutOperation(stored.Key.ToStoreKey(), HiveJson.Write(moved))));
        }
    }
}
