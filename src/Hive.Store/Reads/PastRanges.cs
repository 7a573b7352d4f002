namespace Hive.Store.Reads;

/// <summary>Answers ranges in key order from <see cref="IPastKeys"/>.</summary>
internal static class PastRanges
{
    /// <summary>The count of a range that the limit has cut is zero, because counting would read all of it.</summary>
    public static StoreError Read(IPastKeys keys, RangeQuery query, Revision newest, out RangeResult? result)
    {
        result = null;
        Revision at = query.At.Value > 0 ? query.At : newest;
        if (at > newest) return StoreError.FutureRevision;
        if (at < keys.Oldest) return StoreError.Compacted;
        IEnumerable<KeyValue> pairs = !query.RangeEnd.IsEmpty ? keys.Scan(query.Key, query.RangeEnd, at)
            : keys.Find(query.Key, at) is { } one ? [one] : [];
        int limit = query.Limit is > 0 and < int.MaxValue ? (int)query.Limit : int.MaxValue - 1;
        KeyValue[] found = [.. pairs.Take(limit + 1)];
        bool more = found.Length > limit;
        result = new RangeResult([.. found.Take(limit)], more, more ? 0 : found.Length);
        return StoreError.None;
    }
}
