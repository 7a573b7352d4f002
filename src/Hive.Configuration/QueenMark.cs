using Hive.Platform;
using Hive.Queen;

namespace Hive.Configuration;

/// <summary>
/// The place of a queen's mark. It lies beside the queen's certificate, so that it stays when the
/// data folder is emptied, and moves with the queen's identity.
/// </summary>
internal static class QueenMark
{
    /// <summary>Null if the folder of the certificates cannot be written. The mark then lies in the data folder.</summary>
    public static MarkPlace? PlaceOf(ClusterFile cluster, QueenEntry queen, Action<string> warn)
    {
        string folder = ClusterCertificates.FolderOf(cluster).Path, name = queen.Name + ".founded";
        string path = Path.Combine(folder, name);
        try
        {
            if (File.Exists(path)) File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite).Dispose();
            else File.Create(path + ".new", 0, FileOptions.DeleteOnClose).Dispose();
            return new MarkPlace(new LinuxDisk(folder), name, path);
        }
        catch (Exception refused) when (refused is UnauthorizedAccessException or IOException)
        {
            warn($"{path} cannot be written ({refused.Message}). The mark is kept in the data folder instead, "
                + "so an old copy of that folder is not noticed");
            return null;
        }
    }
}
