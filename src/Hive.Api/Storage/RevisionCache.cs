namespace Hive.Api.Storage;

/// <summary>
/// Caches values by object revision. Entries never become outdated, because a changed object has a
/// new revision. The cache has two generations. When the new one is half full or has reached its age,
/// it replaces the old one, whose entries are dropped. Used entries move to the new generation.
/// Without the age, superseded revisions would fill the cache of even a small cluster.
/// </summary>
public sealed class RevisionCache<TKey, TValue>(int entries, long bytes, TimeProvider? time = null)
    where TKey : notnull
    where TValue : class
{
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private Dictionary<TKey, (TValue Value, long Size)> _young = [];
    private Dictionary<TKey, (TValue Value, long Size)> _old = [];
    private long _youngBytes;

    /// <summary>Runs only while there are entries, so the cache needs no owner that stops it.</summary>
    private ITimer? _aging;

    public TValue? Find(TKey key)
    {
        lock (_gate)
        {
            if (_young.TryGetValue(key, out (TValue Value, long Size) known)) return known.Value;
            if (!_old.TryGetValue(key, out known)) return null;
            Put(key, known.Value, known.Size);
            return known.Value;
        }
    }

    /// <param name="size">Size of the entry in bytes, for the limit.</param>
    public void Add(TKey key, TValue value, long size)
    {
        lock (_gate) Put(key, value, size);
    }

    private void Put(TKey key, TValue value, long size)
    {
        if (_young.Count >= entries / 2 || _youngBytes + size > bytes / 2) Turn();
        _young[key] = (value, size);
        _youngBytes += size;
        if (_aging is not null) return;
        // Otherwise the timer would keep the request alive that happened to start it.
        using (ExecutionContext.SuppressFlow()) _aging = (time ?? TimeProvider.System).CreateTimer(_ => GrowOlder(), null, Age, Age);
    }

    private void Turn() => (_old, _young, _youngBytes) = (_young, [], 0);

    private void GrowOlder()
    {
        lock (_gate)
        {
            Turn();
            if (_old.Count > 0) return;
            _aging?.Dispose();
            _aging = null;
        }
    }
}
