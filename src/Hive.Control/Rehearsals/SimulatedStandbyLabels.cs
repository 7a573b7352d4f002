using Hive.Control.Controllers;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Rehearsals;

/// <summary>
/// The leader asks the nodes whether they can hold a volume of the class <c>standby</c> only once a claim
/// has that class. A rehearsal cannot ask, so it assumes that a node without an answer can.
/// </summary>
internal static class SimulatedStandbyLabels
{
    public static void Apply(StoreBranch branch, IView view)
    {
        IEnumerable<StorageClass?> classes = view.All<PersistentVolumeClaim>().Select(claim => ClassOfClaim.Find(view, claim.Value));
        if (!classes.Any(StandbyStorage.IsClass)) return;

        foreach (Stored<Node> stored in view.All<Node>().ToArray())
        {
            Node node = stored.Value;
            if (node.Metadata.Labels.ContainsKey(StandbyStorage.NodeLabel)) continue;

            ObjectMeta labeled = node.Metadata with { Labels = node.Metadata.Labels.With(StandbyStorage.NodeLabel, "true") };
            branch.Apply(new MutateCommand(new PutOperation(stored.Key.ToStoreKey(), HiveJson.Write(node with { Metadata = labeled }))));
        }
    }
}
