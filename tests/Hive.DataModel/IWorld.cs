using Hive.Objects;
using Hive.Transfer.Copying;

namespace Hive.DataModel;

/// <summary>What a user sees of a command.</summary>
internal sealed record Answer(bool IsOk, string Text);

/// <summary>A cluster with two nodes, their disks, and a repository of backups.</summary>
internal interface IWorld : IAsyncDisposable
{
    static readonly string[] Nodes = ["drone-1", "drone-2"];

    /// <summary>The folder that holds the volumes of the type <c>hostPath</c>.</summary>
    string HostFolder { get; }

    /// <summary>If set, the next rollback, restore of a namespace or move is killed at this point from 0 to 9, and then repeated.</summary>
    int? Interruption { set; }

    Task CreateAsync(HiveObject value);

    Task ChangeAsync<T>(T value, Func<T, T> change) where T : HiveObject;

    Task DeleteAsync(HiveObject value);

    /// <summary>Waits until controllers and drones are done.</summary>
    Task<Scene> SettleAsync();

    void Write(Place place, string row);

    void Remove(Place place);

    /// <summary>The present point in the cluster's history.</summary>
    Task<string> MarkAsync();

    Task KillAsync(int which);

    /// <summary>Starts the program under test, if an earlier release still runs.</summary>
    Task UpgradeAsync();

    Task ExpireDeletedVolumesAsync();

    /// <returns>The ids of all backups that the repository has afterwards.</returns>
    Task<(Answer Answer, string[] Ids)> BackupAsync();

    Task<Answer> RestoreNamespaceAsync(string id, string space, bool overwrites);

    /// <param name="keepsVolumes">False: the disks of all nodes are lost too.</param>
    Task<Answer> RestoreClusterAsync(string id, bool keepsVolumes);

    /// <param name="mark">The point before its deletion.</param>
    Task<Answer> UndeleteAsync(HiveObject deleted, string mark);

    Task<Answer> RollbackAsync(string space, string mark, Pruning pruning);

    Task<Answer> MoveAsync(PersistentVolumeClaim claim, string node);

    /// <summary>Goes on in a new cluster, which imports this one and loads its volumes. The old StatefulSets are then stopped.</summary>
    Task<Answer> ImportAsync();

    /// <summary>Imports the old cluster again, with <c>--overwrite</c>.</summary>
    Task<Answer> ImportAgainAsync();
}
