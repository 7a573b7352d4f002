namespace Hive.Store;

/// <summary>Knows the keys at revisions that the store no longer keeps.</summary>
public interface IPastKeys
{
    /// <summary>The oldest revision that can be read.</summary>
    Revision Oldest { get; }

    KeyValue? Find(ReadOnlyMemory<byte> key, Revision at);

    /// <summary>Iterates over [start, limit) in key order, and reads on demand.</summary>
    IEnumerable<KeyValue> Scan(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte> limit, Revision at);
}
