using System.Numerics;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Simulation.Failovers;

/// <summary>A writable copy of a volume. A container keeps it, also if the drone deletes it.</summary>
internal sealed class SimFiles(BigInteger writes)
{
    /// <summary>Bit N is set if the files have the application's write number N.</summary>
    public BigInteger Writes { get; set; } = writes;

    public bool IsDamaged { get; set; }
}

/// <param name="IsMarked">True if the drone counts it as whole.</param>
/// <param name="IsPartial">True if a part of its stream is missing.</param>
internal sealed record SimSnapshot(BigInteger Writes, bool IsMarked = false, bool IsPartial = false, long? Label = null)
{
    /// <summary>True if it has a block that cannot be read. A difference shares that block.</summary>
    public bool IsDamaged { get; init; }
}

/// <summary>The files that a failover or a fork has left on a node.</summary>
internal sealed record SimKeptFiles(BigInteger Writes, bool IsInImage);

/// <summary>What one disk has of one volume.</summary>
internal sealed class SimImage
{
    public bool Exists { get; set; }

    public ReplicaOrder? Order { get; set; }

    public long? LinkedEpoch { get; set; }

    /// <summary>The id of the mount in the memory of the drone's process.</summary>
    public long? Mount { get; set; }

    /// <summary>True if the next process of the drone plays one that resumes with that memory.</summary>
    public bool IsResumed { get; set; }

    public SortedDictionary<long, SimFiles> Copies { get; private init; } = [];

    public Dictionary<SnapshotId, SimSnapshot> Snapshots { get; private init; } = [];

    /// <summary>The files of the plain folder after a change to the class <c>local</c>.</summary>
    public SimFiles? Plain { get; set; }

    /// <summary>By the name of their folder.</summary>
    public SortedDictionary<string, SimKeptFiles> Kept { get; private init; } = new(StringComparer.Ordinal);

    public BigInteger KeptWrites => Kept.Values.Aggregate(BigInteger.Zero, (all, files) => all | files.Writes);

    /// <summary>The writes of each writable copy that has become a folder, by its epoch.</summary>
    public SortedDictionary<long, BigInteger> KeptCopies { get; private init; } = [];

    public BigInteger AllWrites => Copies.Values.Select(copy => copy.Writes)
        .Concat(Snapshots.Values.Where(snapshot => snapshot.IsMarked).Select(snapshot => snapshot.Writes))
        .Aggregate(KeptWrites | (Plain?.Writes ?? 0), (all, writes) => all | writes);

    /// <summary>The writes of the snapshot that a failover to this disk would take.</summary>
    public BigInteger? NewestWrites =>
        Snapshots.Where(pair => pair.Value.IsMarked).OrderBy(pair => pair.Key.Order).LastOrDefault().Value?.Writes;

    public SimImage Copy() => new()
    {
        Exists = Exists,
        Order = Order,
        LinkedEpoch = LinkedEpoch,
        Mount = Mount,
        Copies = new(Copies.ToDictionary(pair => pair.Key, pair => new SimFiles(pair.Value.Writes))),
        Snapshots = new(Snapshots),
        Kept = new(Kept, StringComparer.Ordinal),
        KeptCopies = new(KeptCopies),
    };
}

/// <summary>The images on one machine's disk.</summary>
internal sealed class SimImages
{
    public Dictionary<string, SimImage> ByFolder { get; private init; } = [];

    public bool IsFull { get; set; }

    public bool IsShortOfRoom { get; set; }

    /// <summary>No container writes before this simulated time.</summary>
    public TimeSpan PausedUntil { get; set; }

    public SimFiles? LinkedFiles(string folder) =>
        ByFolder.GetValueOrDefault(folder) is { LinkedEpoch: { } epoch } image ? image.Copies[epoch] : null;

    /// <summary>An administrator adds the kept folders of another machine.</summary>
    public void AddKept(SimImages other)
    {
        foreach ((string folder, SimImage image) in other.ByFolder)
        {
            ByFolder.TryAdd(folder, new SimImage());
            string name = $"{folder}-of-another-machine";
            BigInteger earlier = ByFolder[folder].Kept.GetValueOrDefault(name)?.Writes ?? 0;
            ByFolder[folder].Kept[name] = new SimKeptFiles(earlier | image.KeptWrites, IsInImage: false);
        }
    }

    /// <summary>The disk goes back to a copy of itself. A running container sees its files go back.</summary>
    public void Restore(SimImages earlier)
    {
        Dictionary<string, SimImage> present = new(ByFolder);
        ByFolder.Clear();
        foreach ((string folder, SimImage saved) in earlier.ByFolder)
        {
            SimImage image = ByFolder[folder] = saved.Copy();
            foreach ((long epoch, SimFiles files) in present.GetValueOrDefault(folder)?.Copies ?? [])
            {
                if (!image.Copies.TryGetValue(epoch, out SimFiles? restored)) continue;
                files.Writes = restored.Writes;
                image.Copies[epoch] = files;
            }
        }
    }

    public SimImages Copy() => new() { ByFolder = ByFolder.ToDictionary(pair => pair.Key, pair => pair.Value.Copy()) };
}
