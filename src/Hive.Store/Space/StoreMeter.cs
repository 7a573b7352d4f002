namespace Hive.Store;

/// <summary>Estimates the memory that a value needs after it is decoded.</summary>
public delegate long DecodedSize(ReadOnlySpan<byte> value);

/// <summary>The keys whose values a process also keeps as decoded objects.</summary>
/// <param name="Prefix">Must be among the <see cref="KeyValueStore.ReportedKeys"/>.</param>
public sealed record DecodedKeys(ReadOnlyMemory<byte> Prefix, DecodedSize SizeOf);

/// <summary>Measures the memory of a store and of the objects that are decoded from it.</summary>
public sealed class StoreMeter
{
    private readonly KeyValueStore _store;
    private readonly DecodedKeys? _decoded;
    private long _decodedBytes;

    /// <summary>No entry may be applied during this call.</summary>
    /// <param name="decoded">Null if nothing is decoded.</param>
    public StoreMeter(KeyValueStore store, DecodedKeys? decoded)
    {
        (_store, _decoded) = (store, decoded);
        if (decoded is null) return;
        Count(store.Snapshot());
        store.Changed += OnChanged;
        store.Installed += Count;
    }

    /// <summary>The footprint of the store, with the decoded objects. O(1), from any thread.</summary>
    public StoreFootprint Footprint
    {
        get
        {
            StoreFootprint stored = _store.Footprint;
            return stored with { Present = stored.Present + Volatile.Read(ref _decodedBytes) };
        }
    }

    public bool IsDecoded(ReadOnlySpan<byte> key) => _decoded is not null && key.StartsWith(_decoded.Prefix.Span);

    /// <summary>Bytes that a pair adds to <see cref="StoreFootprint.Present"/>.</summary>
    public long WeightOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => WeightOf(_decoded, key, value);

    /// <inheritdoc cref="WeightOf(ReadOnlySpan{byte}, ReadOnlySpan{byte})"/>
    public static long WeightOf(DecodedKeys? decoded, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) =>
        StoreFootprint.KeyBytes + key.Length + value.Length
        + (decoded is not null && key.StartsWith(decoded.Prefix.Span) ? decoded.SizeOf(value) : 0);

    private void Count(StoreSnapshot state)
    {
        long bytes = state.Scan(_decoded!.Prefix, default).TakeWhile(pair => IsDecoded(pair.Key.Span))
            .Sum(pair => _decoded.SizeOf(pair.Value.Span));
        Volatile.Write(ref _decodedBytes, bytes);
    }

    private void OnChanged(RevisionChanges changes)
    {
        long bytes = _decodedBytes;
        foreach (StoreEvent change in changes.Events)
        {
            if (!IsDecoded(change.Kv.Key.Span)) continue;
            if (change.Kind == StoreEventKind.Put) bytes += _decoded!.SizeOf(change.Kv.Value.Span);
            if (change.Previous is { } previous) bytes -= _decoded!.SizeOf(previous.Value.Span);
        }
        Volatile.Write(ref _decodedBytes, bytes);
    }
}
