using Hive.Api.Storage;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Rollbacks;

/// <summary>
/// Removes the records by which deleted volumes expire, as a restore does. A volume may have been
/// brought back and written in a history that the queens have lost. Its folder then counts as left behind.
/// </summary>
internal static class DeletedVolumeRecords
{
    /// <summary>Returns at most as many operations as fit into one transaction.</summary>
    public static Operation[] Removals(ObjectStorage storage, StoreSnapshot at) =>
    [
        .. storage.Scan<ConfigMap>(at, DeletedVolume.Namespace)
            .Where(map => DeletedVolume.Of(map) is not null)
            .Take(StoreLimits.OperationsPerTransaction / 2)
            .Select(map => new DeleteOperation(KeySpace.Bytes(ObjectStorage.KeyOf(KindOf<ConfigMap>.Definition, map.Namespace, map.Name)))),
    ];
}
