using System.Security.Cryptography;
using Google.Protobuf;
using Hive.Etcd.Messages;
using Hive.Etcd.Services.Auth;
using Hive.Etcd.Services.Maintenance;
using Hive.Store;
using Hive.Store.Transfer;
using static System.Buffers.Binary.BinaryPrimitives;

namespace Hive.Etcd.Import;

/// <summary>What a file of etcd holds besides its keys.</summary>
/// <param name="HasChecksum">False for a member's <c>db</c> file. Damage inside a key or value is then not noticed.</param>
public sealed record EtcdOrigin(bool HasChecksum, int Users, int Roles, bool IsAuthEnabled);

/// <summary>
/// Reads a snapshot of etcd 3, or a member's <c>db</c> file: keys with their history, leases, users and
/// roles. Members and alarms belong to the old cluster and are left out. The same file always gives the
/// same state.
/// </summary>
internal static class EtcdSnapshotReader
{
    /// <summary>A key with its value must fit into one record of a queen's snapshot file, beside a chunk of others.</summary>
    private const int MaxPairBytes = 7 << 20;

    /// <summary>A change is stored under its revision, <c>_</c> and its position. A deletion has a <c>t</c> behind them.</summary>
    private const int ChangeKeyBytes = 17;

    /// <param name="progress">Receives the work done, from zero to the file's length.</param>
    public static SnapshotReading Read(Stream file, Action<long>? progress)
    {
        try
        {
            // The file is read twice: for the checksum, and along its trees.
            long done = 0, length = file.Length;
            return ReadChecked(file, bytes => progress?.Invoke(Math.Min(length, (done += bytes) / 2)));
        }
        catch (DamagedFileException damaged)
        {
            return new SnapshotReading(null, damaged.Message);
        }
    }

    private static SnapshotReading ReadChecked(Stream file, Action<long> read)
    {
        long trailer = file.Length % SnapshotFile.Block, length = file.Length - trailer;
        if (trailer is not (0 or SHA256.HashSizeInBytes))
        {
            throw new DamagedFileException($"is incomplete or was changed: no snapshot of etcd has {file.Length} bytes");
        }
        byte[] tokenKey = Check(file, length, read);
        var bolt = new BoltFile(file, length, read);
        var import = new HistoryImport(ReadCompaction(bolt));
        AuthRecord auth = EtcdUsers.Read(bolt, tokenKey);
        if (auth.Users.Count + auth.Roles.Count > 0) import.AddRecord(AuthGate.RecordName, auth.ToByteArray());
        bolt.Walk("lease", (key, lease) => AddLease(import, key, lease));
        bolt.Walk("key", (key, pair) => AddChange(import, key, pair));
        return new SnapshotReading(import.Finish(), null) { Etcd = new(trailer > 0, auth.Users.Count, auth.Roles.Count, auth.Enabled) };
    }

    /// <summary>
    /// Compares the checksum, if there is one. Returns a key for tokens that all members derive alike,
    /// and that needs the file's content, not only its checksum.
    /// </summary>
    private static byte[] Check(Stream file, long length, Action<long> read)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        byte[] buffer = new byte[1 << 16];
        file.Position = 0;
        while (file.Position < length)
        {
            Span<byte> part = buffer.AsSpan(0, (int)Math.Min(buffer.Length, length - file.Position));
            file.ReadExactly(part);
            hash.AppendData(part);
            read(part.Length);
        }
        Span<byte> told = buffer.AsSpan(0, (int)(file.Length - length));
        file.ReadExactly(told);
        if (!told.IsEmpty && !told.SequenceEqual(hash.GetCurrentHash()))
        {
            throw new DamagedFileException("was changed after etcd saved it: its checksum does not match");
        }
        hash.AppendData("key for tokens"u8);
        return hash.GetHashAndReset();
    }

    /// <summary>A compaction that has begun counts, because it may have removed some versions already.</summary>
    internal static long ReadCompaction(BoltFile bolt)
    {
        long compacted = -1;
        bolt.Walk("meta", (key, value) =>
        {
            if (!key.SequenceEqual("scheduledCompactRev"u8) && !key.SequenceEqual("finishedCompactRev"u8)) return;
            if (value.Length < ChangeKeyBytes || ReadInt64BigEndian(value) is < 0 or > StoreLimits.HighestAdvance)
            {
                throw new DamagedFileException("is damaged in the revision of its last compaction");
            }
            compacted = Math.Max(compacted, ReadInt64BigEndian(value));
        });
        return compacted;
    }

    private static void AddLease(HistoryImport import, ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored)
    {
        Span<long> numbers = stackalloc long[3];
        for (var fields = new ProtoFields(stored, "nnn", "a lease"); fields.MoveNext();) numbers[fields.Field - 1] = fields.Number;
        (long id, long granted, long remaining) = (numbers[0], numbers[1], numbers[2]);
        if (id == 0 || key.Length != sizeof(long) || ReadInt64BigEndian(key) != id
            || granted is <= 0 or > StoreLimits.MaxLeaseSeconds || remaining is < 0 or > StoreLimits.MaxLeaseSeconds)
        {
            throw new DamagedFileException($"is damaged in the lease {id:x}");
        }
        // etcd stores the remaining time only with --experimental-enable-lease-checkpoint-persist.
        import.AddLease(id, granted, remaining > 0 ? remaining : granted);
    }

    private static void AddChange(HistoryImport import, ReadOnlySpan<byte> place, ReadOnlySpan<byte> stored)
    {
        bool isDeletion = place.Length == ChangeKeyBytes + 1 && place[^1] == 't';
        if ((place.Length != ChangeKeyBytes && !isDeletion) || place[8] != '_') throw new DamagedFileException("is damaged in a revision");
        // `etcdutl snapshot restore --bump-revision` writes an empty record, at a revision that it marks as compacted.
        if (stored.IsEmpty) return;
        long revision = ReadInt64BigEndian(place);
        ReadOnlySpan<byte> key = default, value = default;
        Span<long> numbers = stackalloc long[7];
        for (var fields = new ProtoFields(stored, "bnnnbn", "a key"); fields.MoveNext();)
        {
            if (fields.Field == 1) key = fields.Bytes;
            else if (fields.Field == 5) value = fields.Bytes;
            else numbers[fields.Field] = fields.Number;
        }
        if (key.Length + value.Length > MaxPairBytes)
        {
            throw new DamagedFileException($"has a value of more than {MaxPairBytes >> 20} MiB at revision {revision}, which Hive cannot "
                + "store. Delete that key in etcd, compact, and save a new snapshot");
        }
        (long create, long mod, long version, long lease) = (numbers[2], numbers[3], numbers[4], numbers[6]);
        if (isDeletion ? import.TryDelete(revision, key) : mod == revision && import.TryPut(revision, key, value, create, version, lease))
        {
            return;
        }
        throw new DamagedFileException($"is damaged: revision {revision} does not follow from the revisions before it. "
            + "If etcd still runs, compact it at its current revision, and save a new snapshot");
    }
}
