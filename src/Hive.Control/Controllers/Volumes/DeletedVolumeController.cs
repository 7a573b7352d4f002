using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Counts how long each <see cref="DeletedVolume"/> has been kept, and marks it as expired. It counts
/// only the log's time, so no clock shortens that. The record goes if its volume is brought back.
/// </summary>
public sealed class DeletedVolumeController : IController
{
    /// <summary>The count is written this often, because a queen that starts does not know since when a record is unchanged.</summary>
    private const long CountEverySeconds = 3600;

    public string Name => "deleted-volume-controller";

    public Priority Priority => Priority.Housekeeping;

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.ConfigMaps, static (in change, _, wake) =>
        {
            if (change.Key.Namespace != DeletedVolume.Namespace) return;
            if (change.Is<ConfigMap>() is { } map && DeletedVolume.Of(map) is not null) wake.Add(change.Key);
        }),
        new(Resources.PersistentVolumes, static (in change, view, wake) =>
        {
            if ((change.Is<PersistentVolume>() ?? change.Was<PersistentVolume>()) is not { } volume) return;
            if (LocalStorage.FolderOf(volume) is { } folder) Wake(view, wake, folder);
        }),
        new(Resources.Nodes, static (in change, view, wake) =>
        {
            if (IsAway(change.Is<Node>()) == IsAway(change.Was<Node>())) return;
            foreach (var map in view.All<ConfigMap>(DeletedVolume.Namespace))
            {
                if (DeletedVolume.Of(map.Value) is { } deleted && StandbyStorage.IsKeptFolder(deleted.Folder)) wake.Add(map.Key);
            }
        }),
        new(Resources.Settings, static (in _, view, wake) => Wake(view, wake, null)),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<ConfigMap>(key) is not { IsTerminating: false } record || DeletedVolume.Of(record.Value) is not { } deleted)
        {
            return Plan.Nothing;
        }
        var plan = new PlanBuilder(view, now, Name);
        var owner = view.All<PersistentVolume>().FirstOrDefault(volume => LocalStorage.Needs(volume.Value, deleted.Folder, deleted.Node));
        if (owner is null && !deleted.IsExpired) Count(view, plan, record, deleted, now);
        // The deleted volume itself may still wait for a finalizer.
        else if (owner is not null && DeletedVolume.NameFor(owner.Value) != key.Name) plan.Delete(record);
        return plan.Build();
    }

    /// <summary>A removed node is not awaited. If it returns, its folder is left behind, and never expires.</summary>
    private static bool IsAway(Node? node) => node is not null && !NodeReadiness.IsReady(node);

    private static void Count(IView view, PlanBuilder plan, Stored<ConfigMap> record, DeletedVolume deleted, Stamp now)
    {
        // No user has deleted the files that a failover leaves behind, and they exist only once their node is back.
        bool awaitsNode = StandbyStorage.IsKeptFolder(deleted.Folder) && IsAway(view.Find<Node>("", deleted.Node)?.Value);
        if (deleted.IsPaused)
        {
            if (!awaitsNode) plan.Replace(record, deleted.Counted(deleted.KeptSeconds, plan.Time));
            return;
        }
        long uncounted = (long)(now.Log - record.UnchangedSince).TotalSeconds;
        long left = view.Settings.Get(SettingTable.KeepDeletedVolumes) - deleted.KeptSeconds;
        ConfigMap counted = deleted.Counted(deleted.KeptSeconds + uncounted, plan.Time);
        if (awaitsNode) plan.Replace(record, new DeletedVolume(counted).Paused());
        else if (uncounted >= left) plan.Replace(record, deleted.Expired());
        else if (uncounted >= CountEverySeconds) plan.Replace(record, counted);
        else plan.LookAgain(record.UnchangedSince + TimeSpan.FromSeconds(Math.Min(left, CountEverySeconds)));
    }

    private static void Wake(IView view, IWakeList wake, string? folder)
    {
        foreach (var map in view.All<ConfigMap>(DeletedVolume.Namespace))
        {
            if (DeletedVolume.Of(map.Value) is { } deleted && (folder ?? deleted.Folder) == deleted.Folder) wake.Add(map.Key);
        }
    }
}
