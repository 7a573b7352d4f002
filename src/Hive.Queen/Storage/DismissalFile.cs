using System.Globalization;
using System.Text;
using Hive.Histories;
using Hive.Journal;
using Hive.Primitives;
using Hive.Raft;

namespace Hive.Queen.Storage;

/// <summary>
/// Remembers in a member's folder that the cluster has gone on without it. Otherwise its next start
/// could elect a leader with other such members.
/// </summary>
/// <remarks>One line of text: the later epoch or 0, and 1 if the member has writes that the cluster lacks.</remarks>
internal static class DismissalFile
{
    private const string Path = "dismissed";

    /// <summary>Returns null if the member may take part. A damaged file still dismisses it.</summary>
    public static Dismissal? Read(IDisk disk)
    {
        if (disk.ReadSmall(Path) is not { } content) return null;
        string[] fields = Encoding.UTF8.GetString(content).Trim().Split(' ');
        bool isNumber = long.TryParse(fields[0], CultureInfo.InvariantCulture, out long epoch);
        bool hasEpoch = isNumber && epoch > 0 && epoch < DateTime.MaxValue.Ticks;
        return new Dismissal(hasEpoch ? new ClusterEpoch(epoch) : null, HasOwnWrites: fields is not [_, "0"]);
    }

    public static DiskStatus Write(IDisk disk, Dismissal dismissal)
    {
        long epoch = dismissal.LaterEpoch?.Value ?? 0;
        string line = string.Create(CultureInfo.InvariantCulture, $"{epoch} {(dismissal.HasOwnWrites ? 1 : 0)}\n");
        return disk.Replace(Path, Encoding.UTF8.GetBytes(line));
    }

    public static void Delete(IDisk disk)
    {
        disk.Delete(Path);
        disk.SyncDirectory("");
    }
}
