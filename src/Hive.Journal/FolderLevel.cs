using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Hive.Journal.Records;
using Hive.Primitives;

namespace Hive.Journal;

/// <summary>The lowest format level that can open a member's folder, as the file <c>format</c> states it.</summary>
public sealed class FolderLevel
{
    private const string Path = "format";
    private const string Prefix = "Hive format level ";

    private readonly IDisk _disk;
    private readonly ClusterId _cluster;

    private FolderLevel(IDisk disk, ClusterId cluster) => (_disk, _cluster) = (disk, cluster);

    /// <summary>False in an empty folder, and in one that only releases below level 3 have used.</summary>
    public bool IsStated { get; private set; }

    /// <summary>Null if the file is missing or damaged.</summary>
    public FormatLevel? Level { get; private set; }

    /// <summary>Reads the level, and changes nothing.</summary>
    /// <exception cref="UnknownFormatException">This program cannot open the folder.</exception>
    public static FolderLevel Read(IDisk disk, ClusterId cluster)
    {
        var folder = new FolderLevel(disk, cluster);
        if (disk.ReadSmall(Path) is not { } content) return folder;
        folder.IsStated = true;
        string line = Encoding.UTF8.GetString(content).Split('\n')[0];
        if (line.StartsWith(Prefix, StringComparison.Ordinal)
            && int.TryParse(line.AsSpan(Prefix.Length), CultureInfo.InvariantCulture, out int level)
            && content.SequenceEqual(Encode(level)))
        {
            UnknownFormatException.ThrowIfAbove(level, "the data folder");
            folder.Level = (FormatLevel)level;
        }
        return folder;
    }

    /// <summary>States a level durably, unless a higher one is stated. Call it before data of that level is written.</summary>
    public DiskStatus Raise(FormatLevel level)
    {
        if (Level > level) level = Level.Value;
        if (level >= FormatLevel.Rebuild && PlaceFence() != DiskStatus.Ok) return DiskStatus.NoSpace;
        if (Level != level && _disk.Replace(Path, Encode((int)level)) != DiskStatus.Ok) return DiskStatus.NoSpace;
        (IsStated, Level) = (true, level);
        return DiskStatus.Ok;
    }

    /// <summary>The content of the file. The checksum tells damage from a higher level.</summary>
    public static byte[] Encode(int level)
    {
        string line = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{level}\n");
        uint checksum = Checksums.Extend(uint.MaxValue, Encoding.UTF8.GetBytes(line));
        return Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{line}checksum {checksum:x8}\n"));
    }

    /// <summary>
    /// Releases below level 3 do not read the file. They do stop at a newest snapshot whose header
    /// they cannot read, and print its name. So an empty snapshot keeps them out.
    /// </summary>
    private DiskStatus PlaceFence()
    {
        const int HeadBytes = SnapshotChunk.HeaderBytes + SnapshotReader.HeadFixedBytes;
        byte[] fence = new byte[HeadBytes + SnapshotChunk.HeaderBytes + sizeof(long)];
        BinaryPrimitives.WriteUInt64LittleEndian(fence.AsSpan(SnapshotChunk.HeaderBytes), SnapshotReader.Magic);
        BinaryPrimitives.WriteUInt64LittleEndian(fence.AsSpan(SnapshotChunk.HeaderBytes + sizeof(ulong)), _cluster.Value);
        SnapshotChunk.Write(fence.AsSpan(..HeadBytes), SnapshotChunk.Head, 0, _cluster);
        SnapshotChunk.Write(fence.AsSpan(HeadBytes..), SnapshotChunk.End, 1, _cluster);
        bool isThere = _disk.ReadSmall(SnapshotFiles.Fence) is { } present && present.SequenceEqual(fence);
        return isThere ? DiskStatus.Ok : _disk.Replace(SnapshotFiles.Fence, fence);
    }
}
