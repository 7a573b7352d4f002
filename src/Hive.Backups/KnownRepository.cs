using System.Text;
using System.Text.Json;

namespace Hive.Backups;

/// <summary>The store's record of the repository that has this cluster's backups. A queen writes to no other one at that address.</summary>
/// <param name="Repository">Its address.</param>
/// <param name="Id">See <see cref="BackupRepository.IdentifyAsync"/>.</param>
/// <param name="Queen">The queen that has last opened it.</param>
/// <param name="SharesDisk">That queen has it on one file system with data of the cluster.</param>
/// <param name="HasBackups">It had backups of this cluster at the last attempt.</param>
/// <param name="Loss">Set from the day on which all of those were gone, until the next <c>hive backup enable</c>.</param>
/// <param name="Others">Tells of the backups of other clusters in it.</param>
internal sealed record KnownRepository(
    string Repository, string Id, string Queen, bool SharesDisk = false, bool HasBackups = false,
    string? Loss = null, string? Others = null)
{
    public const string Advice = "Mount its disk, or start its machine. If it is lost, `hive backup enable` begins a new one";

    public static readonly byte[] Key = Encoding.UTF8.GetBytes(BackupStatus.Prefix + "repository");

    /// <summary>
    /// Has an address from <c>hive backup enable</c> until a queen has opened it. Only then may a queen
    /// create a repository, apart from the cluster's first one.
    /// </summary>
    public static readonly byte[] PermitKey = Encoding.UTF8.GetBytes(BackupStatus.Prefix + "permit");

    /// <summary>Compares the repository that a queen has opened with this record, and returns the next record.</summary>
    /// <exception cref="BackupException">It is another repository.</exception>
    public KnownRepository Meet(KnownRepository opened)
    {
        if (opened.Id != Id) throw new BackupException($"{Repository} is another repository than the one that {Queen} wrote to. {Advice}");
        bool areAllGone = HasBackups && !opened.HasBackups;
        return opened with { Loss = areAllGone ? "the repository has lost all earlier backups of this cluster" : Loss };
    }

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, RecordJson.Default.KnownRepository);
}
