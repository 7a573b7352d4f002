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
        if (owner is null && !deleted.IsExpired) Count(plan, record, deleted, view.Settings.Get(SettingTable.KeepDeletedVolumes), now);
        // The deleted volume itself may still wait for a finalizer.
        else if (owner is not null && DeletedVolume.NameFor(owner.Value) != key.Name) plan.Delete(record);
        return plan.Build();
    }

    private static void Count(PlanBuilder plan, Stored<ConfigMap> record, DeletedVolume deleted, long keepSeconds, Stamp now)
    {
        long uncounted = (long)(now.Log - record.UnchangedSince).TotalSeconds, left = keepSeconds - deleted.KeptSeconds;
        if (uncounted >= left) plan.Replace(record, deleted.Expired());
        else if (uncounted >= CountEverySeconds) plan.Replace(record, deleted.Counted(deleted.KeptSeconds + uncounted, plan.Time));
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
