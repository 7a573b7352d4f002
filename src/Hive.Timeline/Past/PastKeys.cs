using System.Text;
using Hive.Store;

namespace Hive.Timeline;

/// <summary>
/// Reads objects at revisions that the store has compacted. An object was what its next record has
/// replaced, or without such a record what the store's oldest revision shows. One request uses one instance.
/// </summary>
/// <param name="askedTime">The time that the caller has named, if any. It hides objects without records that were created later.</param>
public sealed class PastKeys(StoreSnapshot store, IRecordSource records, DateTimeOffset? askedTime = null) : IPastKeys
{
    private readonly Coverage _coverage = records.Coverage;
    private readonly SortedSet<string> _unknown = new(StringComparer.Ordinal);

    public Revision Oldest => new(_coverage.Oldest?.After ?? store.OldestKept.Value);

    /// <summary>
    /// The keys that were read, but whose version is lost. They were answered with their present
    /// version, so that a rollback neither changes nor deletes them. A prefix means that deleted
    /// objects may be missing.
    /// </summary>
    public IReadOnlyCollection<string> Unknown => _unknown;

    public void ForgetUnknown() => _unknown.Clear();

    /// <summary>True if records are missing between the revision and the store's own history.</summary>
    public bool HasGapAfter(Revision at) => !_coverage.Has(at.Value, store.OldestKept.Value);

    public KeyValue? Find(ReadOnlyMemory<byte> key, Revision at)
    {
        store.Range(new RangeQuery(key) { At = store.OldestKept }, out RangeResult? kept);
        string text = Encoding.UTF8.GetString(key.Span);
        KeyValue? found = VersionAt(text, kept?.Kvs.FirstOrDefault(), at.Value);
        if (found is null && records.ThinningOf(text) is { Name: "" } thinned && thinned.Revision > at.Value) _unknown.Add(text);
        return found;
    }

    public IEnumerable<KeyValue> Scan(ReadOnlyMemory<byte> start, ReadOnlyMemory<byte> limit, Revision at)
    {
        IReadOnlyList<string> named = records.KeysIn(Encoding.UTF8.GetString(start.Span), Encoding.UTF8.GetString(limit.Span));
        _unknown.UnionWith(named.Where(key => key[^1] == '/' && records.ThinningOf(key)?.Revision > at.Value));
        var recorded = new Queue<string>(named.Where(key => key[^1] != '/').Order(StringComparer.Ordinal));
        store.Scan(start, limit, store.OldestKept, out IEnumerable<KeyValue> kept);
        foreach (KeyValue? pair in kept.Append(null))
        {
            string? key = pair is null ? null : Encoding.UTF8.GetString(pair.Key.Span);
            while (recorded.TryPeek(out string? next) && (key is null || string.CompareOrdinal(next, key) <= 0))
            {
                if (recorded.Dequeue() != key && VersionAt(next, null, at.Value) is { } deleted) yield return deleted;
            }
            if (key is not null && VersionAt(key, pair, at.Value) is { } version) yield return version;
        }
    }

    /// <param name="kept">The pair at the store's oldest revision.</param>
    private KeyValue? VersionAt(string key, KeyValue? kept, long at)
    {
        if (!ChangeRecords.IsFollowed(Encoding.UTF8.GetBytes(key))) return kept?.ModRevision.Value <= at ? kept : null;
        (Slot? last, Slot? next) = records.VersionsAround(key, at);
        (KeyValue? version, long seenAt) = (kept, store.OldestKept.Value);
        if (next?.Revision <= seenAt)
        {
            if (records.Read(next) is not { } record) return Lost(key);
            (version, seenAt) = (record.Before, next.Revision - 1);
        }
        if (version?.CreateRevision.Value > at) version = null;
        bool hasGap = !_coverage.Has(at, Math.Min(seenAt, version?.ModRevision.Value ?? seenAt));
        // The last record counts if a restore has put an older version in its place, or if the deletion lies in a later gap.
        bool lastCounts = version is not null ? version.ModRevision.Value < last?.Revision
            : hasGap && last is { Type: not RecordType.Deleted } && _coverage.Has(last.Revision, at);
        if (lastCounts) return records.Read(last!) is { } written ? written.After : Lost(key);
        if (version is null) return null;
        if (last is null && askedTime is { } time && StoredOutline.Of(version.Value).CreatedAt > time.AddSeconds(1)) return null;
        if (version.ModRevision.Value <= at) return version;
        // Without a lost record, only the status has changed since.
        return hasGap || records.ThinningOf(key)?.Revision > at ? Lost(key) : version with { ModRevision = new Revision(at) };
    }

    private KeyValue? Lost(string key)
    {
        _unknown.Add(key);
        return store.Get(Encoding.UTF8.GetBytes(key));
    }
}
