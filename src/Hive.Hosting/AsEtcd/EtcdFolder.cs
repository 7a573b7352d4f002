using Hive.Configuration;
using Hive.Etcd.Import;
using Hive.Platform;

namespace Hive.Hosting.AsEtcd;

/// <summary>etcd's <c>member</c> folder, which stays beside Hive's. If it has writes that Hive lacks, Hive must not serve.</summary>
internal sealed class EtcdFolder(string dataDir, Action<string> warn)
{
    private readonly string _etcd = Path.Combine(Path.GetFullPath(dataDir), "member"), _hive = MemberIdentity.FolderIn(dataDir);

    private string Database => Path.Combine(_etcd, "snap", "db");

    /// <summary>Compares a snapshot with the folder. Returns the revision up to which etcd's writes are restored or given up.</summary>
    /// <param name="above">The value of <c>--above</c>, or zero.</param>
    /// <exception cref="UsageException">etcd is further than the snapshot.</exception>
    public long CheckRestore(long saved, bool isOfEtcd, long above)
    {
        // This member of etcd may have been behind the one that saved the snapshot.
        long covered = isOfEtcd ? saved : EtcdRevision.First, revision;
        try
        {
            revision = ReadRevision();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            warn($"{Unreadable(failure)} `hive etcd` compares it with the snapshot when it starts");
            return Math.Max(covered, above - 1);
        }
        if (revision <= saved || revision < above) return Math.Max(covered, revision);
        throw new UsageException($"the snapshot has revision {saved}, but etcd has reached revision {revision} in {_etcd}. "
            + "To keep those writes, start etcd without its clients and save a new snapshot. To give them up, add --above "
            + $"with the same revision on every member, higher than {revision} and than that of the others. Nothing was changed");
    }

    /// <param name="covered">What <see cref="CheckRestore"/> has returned. Null if that is unknown.</param>
    /// <exception cref="UsageException">etcd has taken writes since the move, or may have.</exception>
    public void CheckStart(long? covered)
    {
        long revision;
        try
        {
            revision = ReadRevision();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"{Unreadable(failure)} Stop etcd and let this user read the file, or move {_etcd} away");
        }
        if (revision == covered || revision == EtcdRevision.First) return;
        bool hasWritten = revision > covered || RanAfterHive();
        if (!hasWritten) return;
        throw new UsageException($"etcd has run since the move to Hive, and has reached revision {revision} in {_etcd}. "
            + $"{_hive} lacks those writes. To go on with etcd's state, start etcd, save a new snapshot, move {_hive} away and restore. "
            + $"To go on with Hive's, move {_etcd} away; clients that have used etcd must then be restarted");
    }

    private bool RanAfterHive() => new DirectoryInfo(_hive).EnumerateFiles("*", SearchOption.AllDirectories)
        .Max(file => file.LastWriteTimeUtc) < File.GetLastWriteTimeUtc(Database);

    /// <exception cref="IOException">Also if etcd runs, because it locks the file.</exception>
    private long ReadRevision()
    {
        try
        {
            using FileStream file = SystemFile.Open(Database);
            return EtcdRevision.Of(file);
        }
        catch (IOException missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return EtcdRevision.First;
        }
        catch (InvalidDataException damaged)
        {
            throw new IOException($"it {damaged.Message}", damaged);
        }
    }

    private string Unreadable(Exception failure) =>
        $"{Database} may have writes that Hive lacks, and cannot be read: {failure.Message.TrimEnd('.')}.";
}
