using System.Globalization;
using Hive.Journal;
using Hive.Primitives;

namespace Hive.Queen.Storage;

/// <summary>Moves files that a member must not use any more to a folder of their own. They may hold the only copy of something.</summary>
internal static class SetAside
{
    public const string Directory = "set-aside";

    /// <summary>
    /// Moves journal and snapshots. The mark is condemned meanwhile, so a crash cannot leave a part
    /// of them in use. Files that were set aside before the last complete rebuild are deleted.
    /// </summary>
    public static DiskStatus Move(IDisk disk, SnapshotFiles snapshots, EndMark mark)
    {
        string prefix = string.Create(CultureInfo.InvariantCulture, $"{mark.Batch:x16}.");
        bool wasRebuilt = mark.Memory != MemberMemory.Lost;
        if (disk.CreateDirectory(Directory) != DiskStatus.Ok || mark.SetCondemned(true) != DiskStatus.Ok) return DiskStatus.NoSpace;
        foreach (string name in disk.List(Directory))
        {
            if (wasRebuilt && !name.StartsWith(prefix, StringComparison.Ordinal)) disk.Delete($"{Directory}/{name}");
        }
        string[] files = [.. Journal.Journal.Files(disk), .. snapshots.Files];
        foreach (string file in files) disk.Rename(file, $"{Directory}/{prefix}{file.Replace('/', '.')}");
        foreach (string directory in files.Select(file => file[..file.IndexOf('/')]).Prepend(Directory).Distinct())
        {
            disk.SyncDirectory(directory);
        }
        return mark.SetCondemned(false);
    }
}
