using static System.Buffers.Binary.BinaryPrimitives;

namespace Hive.Etcd.Import;

/// <summary>Finds the revision of etcd's <c>db</c> file. Reads only a few pages, however large the file is.</summary>
public static class EtcdRevision
{
    /// <summary>The revision of an etcd that has taken no write.</summary>
    public const long First = 1;

    /// <exception cref="InvalidDataException">The file is damaged. The message continues its name.</exception>
    public static long Of(Stream file)
    {
        try
        {
            var bolt = new BoltFile(file, file.Length, _ => { });
            // A compaction removes the newest change too, if that is a deletion.
            long revision = Math.Max(First, EtcdSnapshotReader.ReadCompaction(bolt));
            bolt.Walk("key", (place, _) =>
            {
                if (!TryReadInt64BigEndian(place, out long changed)) throw new DamagedFileException("is damaged in a revision");
                revision = Math.Max(revision, changed);
            }, onlyLastPage: true);
            return revision;
        }
        catch (DamagedFileException damaged)
        {
            throw new InvalidDataException(damaged.Message, damaged);
        }
    }
}
