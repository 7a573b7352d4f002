using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Queues;
using Hive.Api.Rollbacks;
using Hive.Api.Storage;
using Hive.Api.Verbs;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Watch;

/// <summary>
/// GET with watch=true: converts changes of the store to object events that match the selector. The
/// headers are sent at once. A slow client delays only its own watch, which then reads history. If
/// the changes that it needs were compacted, it gets an error, never a gap.
/// </summary>
public sealed class WatchVerb(
    IQueen queen, ServedResources served, VersionedObjects objects, ObjectLister lister, PodsByNode pods, OutlineChanges outlines,
    WatchFrames frames, StoreClient store, RevisionJumps jumps, ApiLimits limits, TimeProvider time)
{
    /// <summary>The last bookmark is sent this long before the watch ends because of its time-out.</summary>
    private static readonly TimeSpan LastBookmarkBefore = TimeSpan.FromSeconds(2);

    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (!call.MediaFor(watch: true).TryGet(out MediaChoice media, out StatusError? error)) return error;
        if (!WatchOptions.Read(call.Request.Query, limits).TryGet(out WatchOptions? options, out error)) return error;
        if (!Selection.Read(call.Kind, call.Request.Query, call.Name).TryGet(out Selection? selection, out error)) return error;
        if (!ContentNegotiation.ReadInclude(call.Request.Query).TryGet(out IncludeObject include, out error)) return error;
        if (WebSocketRequests.Check(call.Request.Http) is { } malformed) return malformed;
        if (options is { SendsPresent: false, From: > 0 and var from } && call.Request.CheckPast((long)from) is { } hidden) return hidden;
        var session = new WatchSession(call, media, include, selection, options) { Definition = new DefinitionGuard(served, call.Kind) };
        if ((options.From is null or 0 || options.SendsPresent) && await OpenPresentAsync(session) is { } unopened) return unopened;
        if (session.Present is null && await CatchUpAsync(session) is { } leaderless) return leaderless;
        if (call.Request.Permit?.Revocation() is { } revoked) return revoked;
        if (call.Request.Copy is null && call.Request.Lifetime?.EndWhenOutdated() is { } outdated) return outdated;
        if (!call.Request.TryBecomeStream()) return StatusErrors.Overloaded;
        await ServeAsync(session);
        return null;
    }

    private async ValueTask<StatusError?> OpenPresentAsync(WatchSession session)
    {
        Outcome<StoreSnapshot> opened = await lister.OpenAsync(StartOf(session.Options), session.Call.Cancellation);
        if (!opened.TryGet(out StoreSnapshot? present, out StatusError? error)) return error;
        session.Present = present;
        return null;
    }

    /// <summary>
    /// Finds out whether the cluster has reached the client's revision. If it has not, it went back, and
    /// waiting for that revision would skip all changes up to it.
    /// </summary>
    private async ValueTask<StatusError?> CatchUpAsync(WatchSession session)
    {
        ulong from = session.Options.From!.Value;
        if (session.Call.Request.Copy is not null || from <= (ulong)queen.Store.Revision.Value) return null;
        Outcome<StoreSnapshot> fresh = await store.FreshAsync(session.Call.Cancellation);
        if (!fresh.TryGet(out StoreSnapshot? at, out StatusError? error)) return error;
        if (from <= (ulong)at.Revision.Value) return null;
        session.Expiry = StatusErrors.Expired($"too new resource version: {from} ({at.Revision}); list again");
        return null;
    }

    private static ListOptions StartOf(WatchOptions options) =>
        new(options.From switch { null => ListFreshness.Newest, 0 => ListFreshness.Any, _ => ListFreshness.NotOlderThan },
            (long)(options.From ?? 0), 0, null);

    private async ValueTask ServeAsync(WatchSession session)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(session.Call.Cancellation);
        await using WatchOutput output = await WatchOutput.OpenAsync(session.Call.Request, session.Media.Format, ending.Cancel);
        ending.CancelAfter(session.Call.Request.Copy is { IsHistory: true }
            ? Earlier(limits.PastWatch, session.Options.Lasts)
            : session.Options.Lasts);
        Task guard = session.Definition.GuardAsync(ending, time);
        try
        {
            long from = session.Present?.Revision.Value ?? (long)session.Options.From!.Value;
            StatusError? failed = session.Options.SendsPresent
                ? await SendPresentAsync(session, session.Present!, output, ending.Token)
                : session.Expiry;
            // A client continues from the last event that it got. If one revision changed several objects, it may lack the others.
            if (session.Present is null && from > queen.Store.Snapshot().OldestKept.Value) session.Resumed = new Revision(from);
            session.Present = null;
            failed ??= await FollowAsync(session, from, output, ending.Token);
            if (failed is null) return;
            output.Put(frames.Error(failed, session.Media));
            await output.FlushAsync(ending.Token);
        }
        catch (OperationCanceledException) when (!session.Call.Request.Http.RequestAborted.IsCancellationRequested)
        {
            // The time-out has passed, the permit was revoked, the definition has changed, or this queen stops or is outdated. The
            // stream ends normally, and the client can continue with a new watch.
        }
        finally
        {
            await ending.CancelAsync();
            await guard;
        }
    }

    /// <summary>Null: all was sent.</summary>
    private async ValueTask<StatusError?> SendPresentAsync(
        WatchSession session, StoreSnapshot present, WatchOutput output, CancellationToken cancellation)
    {
        byte[] prefix = KeySpace.Bytes(ObjectStorage.PrefixOf(session.Call.Kind, session.Call.Namespace));
        foreach (KeyValue[] some in InBatches(present.Scan(prefix, KeySpace.End(prefix))))
        {
            if (await SendAddedAsync(session, some, output, cancellation) is { } error) return error;
        }
        if (session.Options is { InitialEvents: true, Bookmarks: true })
        {
            output.Put(frames.Bookmark(session.Call.Kind, present.Revision.Value, session.Media, endOfInitial: true));
        }
        await output.FlushAsync(cancellation);
        return null;
    }

    private IEnumerable<KeyValue[]> InBatches(IEnumerable<KeyValue> pairs)
    {
        var batch = new List<KeyValue>();
        long bytes = 0;
        foreach (KeyValue pair in pairs)
        {
            batch.Add(pair);
            bytes += pair.Value.Length;
            if (batch.Count < limits.ListChunk && bytes < limits.WatchTurnBytes / 4) continue;
            yield return [.. batch];
            batch.Clear();
            bytes = 0;
        }
        if (batch.Count > 0) yield return [.. batch];
    }

    private async ValueTask<StatusError?> SendAddedAsync(
        WatchSession session, KeyValue[] pairs, WatchOutput output, CancellationToken cancellation)
    {
        using Turn? turn = await session.Call.Request.Account.AdmitEventsAsync(pairs, cancellation);
        Outcome<IReadOnlyList<HiveObject>> read = await objects.ReadAsync(session.Call.Kind, pairs, cancellation);
        if (!read.TryGet(out IReadOnlyList<HiveObject>? values, out StatusError? error)) return error;
        turn?.EndWork();
        int unsent = 0;
        foreach (HiveObject value in values.Where(session.Selection.Matches))
        {
            unsent += Put(session, output, WatchEventType.Added, value);
            if (unsent < limits.WatchTurnBytes / 16) continue;
            await output.FlushAsync(cancellation);
            unsent = 0;
        }
        if (unsent > 0) await output.FlushAsync(cancellation);
        return null;
    }

    /// <summary>Follows the store until the watch ends. An error says why it can follow no further.</summary>
    private async ValueTask<StatusError?> FollowAsync(WatchSession session, long from, WatchOutput output, CancellationToken cancellation)
    {
        var wake = new WakeSignal();
        using IWatcher watcher = Open(session, session.Resumed is null ? from : from - 1, wake.Set);
        using CancellationTokenRegistration jump = jumps.Next.Register(wake.Set);
        long begun = time.GetTimestamp();
        TimeSpan nextBookmark = Earlier(limits.BookmarkInterval, session.Options.Lasts - LastBookmarkBefore);
        while (true)
        {
            if (from < jumps.Last) return StatusErrors.Expired($"too old resource version: {from} ({jumps.Last})");
            while (watcher.TryTake(limits.WatchTurnBytes, out WatchBatch? batch))
            {
                if (session.Definition.IsReplaced) return null;
                KeyValue[] pairs = [.. batch.Changes.SelectMany(changes => changes.Events).SelectMany(StatesOf)];
                using Turn? turn = await session.Call.Request.Account.AdmitEventsAsync(pairs, cancellation);
                if (!(await objects.ReadAsync(session.Call.Kind, pairs, cancellation)).TryGet(out IReadOnlyList<HiveObject>? states,
                    out StatusError? error))
                {
                    return error;
                }
                if (session.Call.Request.Permit?.Revocation() is { } revoked) return revoked;
                (int sent, int next) = (0, 0);
                foreach (RevisionChanges changes in batch.Changes)
                {
                    foreach (StoreEvent change in changes.Events)
                    {
                        HiveObject? before = change.Previous is null ? null : states[next++];
                        HiveObject? after = change.Kind == StoreEventKind.Put ? states[next++] : null;
                        sent += Put(session, output, before, after, change.Kv.ModRevision);
                    }
                }
                turn?.EndWork();
                if (sent > 0) await output.FlushAsync(cancellation);
            }
            if (watcher.CompactedAt is { } compacted) return StatusErrors.Expired($"too old resource version: {from} ({compacted})");
            TimeSpan until = session.Options.Bookmarks ? nextBookmark - time.GetElapsedTime(begun) : Timeout.InfiniteTimeSpan;
            bool woken = session.Options.Bookmarks && until <= TimeSpan.Zero ? false : await wake.WaitAsync(until, cancellation);
            if (woken) continue;
            long revision = Math.Max(watcher.Progress.Value, from);
            output.Put(frames.Bookmark(session.Call.Kind, revision, session.Media, endOfInitial: false));
            await output.FlushAsync(cancellation);
            // A timer may fire slightly early. Its bookmark has been sent now, so plan the next one from its intended time.
            TimeSpan elapsed = time.GetElapsedTime(begun);
            nextBookmark = NextBookmark(elapsed > nextBookmark ? elapsed : nextBookmark, session.Options.Lasts);
        }
    }

    private IWatcher Open(WatchSession session, long from, Action onReady)
    {
        if (pods.IsRunning && session.Call.Kind == KindOf<Pod>.Definition && session.Call.Namespace.Length == 0
            && session.Selection.ExactNode is { } node)
        {
            return pods.Watch(node, from, onReady);
        }
        bool isForOutlines = session.Media.Shape == ObjectShape.NodeOutline && session.Selection.IsEverything;
        if (isForOutlines && outlines.Watch(from, onReady) is { } watcher) return watcher;
        (byte[] key, byte[] end) = RangeOf(session);
        return queen.Store.Watches.Open(new WatchQuery(key, end, new Revision(from + 1)), onReady);
    }

    private TimeSpan NextBookmark(TimeSpan elapsed, TimeSpan lasts)
    {
        TimeSpan regular = elapsed + limits.BookmarkInterval;
        TimeSpan last = lasts - LastBookmarkBefore;
        return elapsed < last ? Earlier(regular, last) : regular;
    }

    private static TimeSpan Earlier(TimeSpan left, TimeSpan right) => right > TimeSpan.Zero && right < left ? right : left;

    /// <summary>
    /// The key range of the watch: one key if the selector matches only one name, otherwise the
    /// whole prefix.
    /// </summary>
    private static (byte[] Key, byte[] End) RangeOf(WatchSession session)
    {
        ResourceCall call = session.Call;
        if (session.Selection.ExactName is { } name && (call.Namespace.Length > 0 || !call.Kind.Namespaced))
        {
            return (KeySpace.Bytes(ObjectStorage.KeyOf(call.Kind, call.Namespace, name)), []);
        }
        byte[] prefix = KeySpace.Bytes(ObjectStorage.PrefixOf(call.Kind, call.Namespace));
        return (prefix, KeySpace.End(prefix));
    }

    /// <summary>The pairs that a change is shown with: the state before it, and the state after it.</summary>
    private static IEnumerable<KeyValue> StatesOf(StoreEvent change)
    {
        if (change.Previous is { } before) yield return before;
        if (change.Kind == StoreEventKind.Put) yield return change.Kv;
    }

    /// <summary>
    /// Converts a change for the selector. If an object starts to match, the event is ADDED. If it
    /// stops matching, the event is DELETED with the last matching state.
    /// </summary>
    private int Put(WatchSession session, WatchOutput output, HiveObject? before, HiveObject? after, Revision at)
    {
        bool wasSeen = before is not null && session.Selection.Matches(before);
        bool isSeen = after is not null && session.Selection.Matches(after);
        if (!wasSeen && !isSeen) return 0;
        if (session.Resumed == at)
        {
            session.Resumed = null;
            return 0;
        }
        return isSeen
            ? Put(session, output, wasSeen ? WatchEventType.Modified : WatchEventType.Added, after!)
            : Put(session, output, WatchEventType.Deleted, ObjectWriter.WithRevision(before!, at));
    }

    private int Put(WatchSession session, WatchOutput output, WatchEventType type, HiveObject value)
    {
        bool columns = session.Media.Shape == ObjectShape.Table && !session.ColumnsSent;
        session.ColumnsSent = true;
        return output.Put(frames.Encode(session.Call.Kind, type, value, session.Media, session.Include, columns));
    }

    /// <summary>One open watch.</summary>
    private sealed class WatchSession(
        ResourceCall call, MediaChoice media, IncludeObject include, Selection selection, WatchOptions options)
    {
        public ResourceCall Call { get; } = call;

        public MediaChoice Media { get; } = media;

        public IncludeObject Include { get; } = include;

        public Selection Selection { get; } = selection;

        public WatchOptions Options { get; } = options;

        public required DefinitionGuard Definition { get; init; }

        /// <summary>The state at the start. It is dropped once it was sent, because it keeps deleted data in memory.</summary>
        public StoreSnapshot? Present { get; set; }

        /// <summary>The revision from which the client continues, until its first event has passed. The client has that one.</summary>
        public Revision? Resumed { get; set; }

        /// <summary>Why the client must list again. It gets this as the only event, as for a compacted revision.</summary>
        public StatusError? Expiry { get; set; }

        public bool ColumnsSent { get; set; }
    }
}
