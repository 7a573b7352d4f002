using System.Text;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Store;

namespace Hive.Api.Verbs;

/// <summary>A page of a list, at one revision.</summary>
/// <param name="Pairs">What each item was read from.</param>
public sealed record ListPage(IReadOnlyList<HiveObject> Items, IReadOnlyList<KeyValue> Pairs, ListMeta Meta);

/// <summary>Reads lists. All pages of a list show the same revision, as long as it is kept.</summary>
public sealed class ObjectLister(
    ObjectStorage storage, VersionedObjects objects, StoreClient store, PodsByNode pods, ApiLimits limits, TimeProvider time)
{
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(20);
    private static readonly Outcome<ListPage?> NoPage = new((ListPage?)null);

    public async ValueTask<Outcome<ListPage>> ListAsync(
        KindDefinition kind, string space, Selection selection, ListOptions options, CancellationToken cancellation)
    {
        Outcome<StoreSnapshot> opened = await OpenAsync(options, cancellation);
        if (!opened.TryGet(out StoreSnapshot? at, out StatusError? statusError)) return statusError;
        if (kind == KindOf<Pod>.Definition && selection.ExactNode is { } node && options.Continue is null
            && options.Freshness != ListFreshness.Exact)
        {
            Outcome<ListPage?> found = await ListPodsAsync(at.Revision, node, space, selection, options, cancellation);
            if (!found.TryGet(out ListPage? page, out statusError)) return statusError;
            if (page is not null) return page;
        }
        long revision = options switch
        {
            { Continue: { Revision: > 0 } token } => token.Revision,
            { Continue: not null } => at.Revision.Value,
            { Freshness: ListFreshness.Exact } => options.Revision,
            _ => at.Revision.Value,
        };
        return await ReadAsync(at, kind, space, selection, options, revision, cancellation);
    }

    /// <summary>Returns a state with the requested freshness.</summary>
    public async ValueTask<Outcome<StoreSnapshot>> OpenAsync(ListOptions options, CancellationToken cancellation)
    {
        if (options.Continue is not null) return await AtLeastAsync(Math.Max(0, options.Continue.Revision), cancellation);
        return options.Freshness switch
        {
            ListFreshness.Newest => await store.FreshAsync(cancellation),
            ListFreshness.Any => await store.LocalAsync(cancellation),
            _ => await AtLeastAsync(options.Revision, cancellation),
        };
    }

    /// <summary>
    /// Returns a state with at least this revision. Waits a limited time for a revision that does
    /// not exist yet.
    /// </summary>
    public async ValueTask<Outcome<StoreSnapshot>> AtLeastAsync(long revision, CancellationToken cancellation)
    {
        Outcome<StoreSnapshot> local = await store.LocalAsync(cancellation);
        if (!local.TryGet(out StoreSnapshot? at, out StatusError? behind)) return behind;
        if (at.Revision.Value >= revision) return at;
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(cancellation);
        if (!fresh.TryGet(out at!, out StatusError? statusError)) return statusError;
        long begun = time.GetTimestamp();
        while (at.Revision.Value < revision)
        {
            if (time.GetElapsedTime(begun) > limits.FutureRevisionTimeout) return StatusErrors.TooNew(revision, at.Revision.Value);
            await Task.Delay(LookAgain, time, cancellation);
            at = storage.Local;
        }
        return at;
    }

    /// <summary>
    /// Lists the pods of a node without reading those of other nodes. Null if they need several pages, or if the index cannot tell.
    /// </summary>
    private async ValueTask<Outcome<ListPage?>> ListPodsAsync(
        Revision atLeast, string node, string space, Selection selection, ListOptions options, CancellationToken cancellation)
    {
        (Revision At, IReadOnlyList<byte[]> Keys)? known;
        long begun = time.GetTimestamp();
        while ((known = pods.PodsOf(node, atLeast)) is null)
        {
            if (!pods.IsRunning) return NoPage;
            if (time.GetElapsedTime(begun) > limits.FutureRevisionTimeout)
            {
                return StatusErrors.Unavailable("this queen is still reading the pods of the cluster");
            }
            await Task.Delay(LookAgain, time, cancellation);
        }
        (Revision at, IReadOnlyList<byte[]> keys) = known.Value;
        KindDefinition kind = KindOf<Pod>.Definition;
        byte[] prefix = KeySpace.Bytes(ObjectStorage.PrefixOf(kind, space));
        StoreSnapshot state = storage.Local;
        var pairs = new List<KeyValue>();
        foreach (byte[] key in keys.Where(key => key.AsSpan().StartsWith(prefix)))
        {
            // The revision may have been compacted in the meantime.
            if (state.Range(new RangeQuery(key) { At = at }, out RangeResult? range) != StoreError.None) return NoPage;
            pairs.AddRange(range!.Kvs);
        }
        if (options.Limit > 0 && pairs.Count > options.Limit) return NoPage;
        if (!(await objects.ReadAsync(kind, pairs, cancellation)).TryGet(out IReadOnlyList<HiveObject>? values, out StatusError? error))
        {
            return error;
        }
        int[] matching = [.. Enumerable.Range(0, pairs.Count).Where(index => selection.Matches(values[index]))];
        return new ListPage([.. matching.Select(index => values[index])], [.. matching.Select(index => pairs[index])],
            ContentNegotiation.Meta(at.Value));
    }

    private async ValueTask<Outcome<ListPage>> ReadAsync(
        StoreSnapshot at, KindDefinition kind, string space, Selection selection, ListOptions options, long revision,
        CancellationToken cancellation)
    {
        string prefix = ObjectStorage.PrefixOf(kind, space);
        byte[] end = KeySpace.End(KeySpace.Bytes(prefix));
        byte[] from = KeySpace.Bytes(prefix + (options.Continue?.Start ?? ""));
        var items = new List<HiveObject>();
        var pairs = new List<KeyValue>();
        while (true)
        {
            long wanted = options.Limit > 0 && selection.IsEverything
                ? Math.Min(limits.ListChunk, options.Limit - items.Count)
                : limits.ListChunk;
            var query = new RangeQuery(from)
            {
                RangeEnd = end,
                Limit = wanted,
                At = revision == at.Revision.Value ? Revision.Zero : new Revision(revision),
            };
            StoreError error = at.Range(query, out RangeResult? range);
            if (error != StoreError.None) return Refuse(error, options, revision, at.Revision.Value);
            // A webhook may change labels.
            IReadOnlyList<KeyValue> candidates = VersionedObjects.AreConverted(kind)
                ? range!.Kvs
                : range!.Kvs.RemoveAll(pair => !selection.MayMatch(pair.Value.Span));
            if (!(await objects.ReadAsync(kind, candidates, cancellation)).TryGet(out IReadOnlyList<HiveObject>? values,
                out StatusError? statusError))
            {
                return statusError;
            }
            for (int index = 0; index < values.Count; index++)
            {
                if (!selection.Matches(values[index])) continue;
                items.Add(values[index]);
                pairs.Add(candidates[index]);
                bool more = index + 1 < values.Count || range.More;
                if (options.Limit > 0 && items.Count >= options.Limit && more)
                {
                    return Cut(items, pairs, prefix, revision, range.Count - index - 1, selection);
                }
            }
            if (!range.More) return new ListPage(items, pairs, ContentNegotiation.Meta(revision));
            from = [.. range.Kvs[^1].Key.Span, 0];
        }
    }

    private static ListPage Cut(
        List<HiveObject> items, List<KeyValue> pairs, string prefix, long revision, long remaining, Selection selection)
    {
        string start = Encoding.UTF8.GetString(pairs[^1].Key.Span)[prefix.Length..] + "\0";
        return new ListPage(items, pairs, ContentNegotiation.Meta(revision, ContinueToken.At(revision, start).Encode(),
            selection.IsEverything && remaining >= 0 ? remaining : null));
    }

    private static StatusError Refuse(StoreError error, ListOptions options, long revision, long current) => error switch
    {
        StoreError.Compacted when options.Continue is { } token => StatusErrors.Expired(
            "The provided continue parameter is too old to display a consistent list result. You can start a new list without the continue parameter, or use the continue "
            + "token in this response to retrieve the remainder of the results. Continuing with the provided token results in an inconsistent list - objects that were created, "
            + "modified, or deleted between the time the first chunk was returned and now may show up in the list.",
            ContinueToken.At(-1, token.Start).Encode()),
        StoreError.Compacted => StatusErrors.Expired("The resourceVersion for the provided list is too old."),
        StoreError.FutureRevision => StatusErrors.TooNew(revision, current),
        _ => StatusErrors.Internal($"the store rejected the range: {error}"),
    };
}
