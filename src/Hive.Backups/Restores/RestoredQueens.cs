using System.Security.Cryptography;
using Hive.Api.Encryption;
using Hive.Api.History;
using Hive.Configuration;
using Hive.Histories;
using Hive.Platform;
using Hive.Queen;
using Hive.Store;

namespace Hive.Backups.Restores;

/// <summary>Writes the data folders with which the queens of a cluster file begin from a saved state.</summary>
internal static class RestoredQueens
{
    /// <exception cref="UsageException">A queen has data.</exception>
    public static void CheckEmpty(ClusterFile cluster)
    {
        foreach (QueenEntry queen in cluster.Queens) CheckEmpty(FolderOf(cluster, queen));
    }

    public static void CheckKeys(ClusterFile cluster, KeyValueStore state)
    {
        EncryptionKeyFile file = ClusterCertificates.KeyFileOf(ClusterCertificates.FolderOf(cluster));
        if (MissingKeys.FindByDecrypting(state.Snapshot(), file.Load()) is not { Count: > 0 } missing) return;
        throw new UsageException(
            $"the Secrets in this backup are encrypted with {string.Join(", ", missing)}, and {file.Path} does not contain that key. Copy the file from the old cluster; if it is lost, --without-secrets restores everything else. Nothing was changed");
    }

    /// <summary>Also writes the cluster file again, with missing certificates. Returns its new content.</summary>
    public static ClusterFile Write(string file, ClusterFile cluster, KeyValueStore state)
    {
        // Give the cluster a new identity, so that old members that return cannot join it.
        ClusterFile restored = cluster with { RestoredAs = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8)) };
        ClusterEpoch epoch = default(ClusterEpoch).Next(new WallTime(TimeProvider.System.GetUtcNow().UtcTicks));
        foreach (QueenEntry queen in restored.Queens) Place(restored, queen, state, epoch);
        MemberFiles.Replace(file, restored);
        foreach (QueenEntry queen in restored.Queens)
        {
            string folder = FolderOf(restored, queen);
            foreach (string part in Directory.GetDirectories(Unfinished(folder)))
            {
                WholeFiles.Place(part, Path.Combine(folder, Path.GetFileName(part)));
            }
            Directory.Delete(Unfinished(folder));
        }
        return restored;
    }

    private static void CheckEmpty(string folder)
    {
        bool IsData(string entry) =>
            entry != Unfinished(folder) && Path.GetFileName(entry) is not ("lost+found" or TimelineKeeper.FolderName);
        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any(IsData))
        {
            throw new UsageException(
                $"{folder} is not empty, and existing data is not overwritten: stop the cluster, move the folder away, and try again. Nothing was changed");
        }
    }

    private static void Place(ClusterFile cluster, QueenEntry queen, KeyValueStore state, ClusterEpoch epoch)
    {
        string unfinished = Unfinished(FolderOf(cluster, queen));
        FileTree.Delete(unfinished);
        var options = new QueenOptions
        {
            Disk = new LinuxDisk(unfinished),
            Cluster = cluster.Id,
            Self = queen.Id,
            InitialMembers = [.. cluster.Queens.Select(entry => entry.ToMember())],
        };
        try
        {
            QueenRestore.Place(options, state.Snapshot(), epoch);
        }
        catch (QueenStartException refused)
        {
            throw new UsageException($"{queen.Name} cannot be restored: {refused.Message}");
        }
    }

    private static string FolderOf(ClusterFile cluster, QueenEntry queen) => Path.Combine(cluster.DataFolder, queen.Name);

    /// <summary>Inside the folder, because the folder may be a link or a disk of its own.</summary>
    private static string Unfinished(string folder) => Path.Combine(folder, ".restoring");
}
