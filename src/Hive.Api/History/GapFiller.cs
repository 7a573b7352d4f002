using System.Net;
using System.Text.Json;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;
using Hive.Store;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>
/// Fills the gaps in a queen's timeline, as after it was away or rebuilt. It asks the other queens.
/// What none of them has, it takes from the store's own history, which knows no authors.
/// </summary>
/// <param name="client">It presents this queen's certificate.</param>
/// <param name="peers">The URLs of the other queens' API servers.</param>
public sealed class GapFiller(
    TimelineKeeper keeper, IQueen queen, StorageCodec codec, HttpClient client, Func<IReadOnlyList<string>> peers, TimeProvider time)
{
    /// <summary>The store's history is used after this many attempts, even if a queen has not answered.</summary>
    private const int AttemptsForAuthors = 6;

    private const int RevisionsAtOnce = 1000;

    private TimelineLimits Limits => keeper.Limits;

    /// <summary>Runs until cancelled. The pauses grow while the same gaps remain.</summary>
    public async Task RunAsync(LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        long[] left = [];
        (int attempts, long triedAt) = (0, 0);
        while (true)
        {
            await run.PauseAsync(Limits.FillPause.First);
            if (keeper.Problem is not null || queen.Status is { Leader.IsNone: true } or { IsRebuilding: true }) continue;
            RevisionSpan[] gaps = await GapsAsync(cancellation);
            if (!gaps.Select(gap => gap.After).SequenceEqual(left)) attempts = 0;
            double pause = Math.Min(Limits.FillPause.First.TotalSeconds * Math.Pow(2, attempts), Limits.FillPause.Longest.TotalSeconds);
            if (gaps.Length == 0 || (attempts > 0 && time.GetElapsedTime(triedAt).TotalSeconds < pause)) continue;
            (attempts, triedAt) = (attempts + 1, time.GetTimestamp());
            if (await AskPeersAsync(cancellation) || attempts >= AttemptsForAuthors) await ReadStoreAsync(cancellation);
            left = [.. (await GapsAsync(cancellation)).Select(gap => gap.After)];
        }
    }

    /// <summary>The gaps between the horizon and the store's revision.</summary>
    private async Task<RevisionSpan[]> GapsAsync(CancellationToken cancellation)
    {
        (long revision, DateTimeOffset now) = (queen.Store.Revision.Value, queen.Store.LastStamp.Wall.ToDateTime());
        bool isSettled = keeper.Store.Coverage.Newest?.Last >= revision || await keeper.SettleAsync(Limits.SettleTimeout, cancellation);
        long horizon = Math.Max(Revision.Empty.Value, keeper.Store.Look(index => index.Horizon.Revision));
        Coverage bounded = keeper.Store.Coverage.With(new RevisionSpan(horizon, horizon, default, default))
            .With(new RevisionSpan(revision, revision, now, now));
        return isSettled ? [.. bounded.Gaps] : [];
    }

    /// <summary>True if all other queens have answered.</summary>
    private async Task<bool> AskPeersAsync(CancellationToken cancellation)
    {
        IReadOnlyList<string> urls = peers();
        bool allAnswered = urls.Count >= queen.Status.Members.Length - 1;
        foreach (string peer in urls)
        {
            try
            {
                foreach (RevisionSpan gap in await GapsAsync(cancellation))
                {
                    long after = gap.After;
                    while (after < gap.Last && await CopyAsync(peer, after, gap.Last, cancellation) is { } last) after = last;
                }
            }
            catch (Exception failed) when (!cancellation.IsCancellationRequested
                && failed is HttpRequestException or IOException or OperationCanceledException or JsonException or InvalidDataException)
            {
                keeper.Log.TimelineNotAnswered(peer, failed.Message);
                allAnswered = false;
            }
        }
        return allAnswered;
    }

    /// <summary>Copies one stretch, and returns its last revision. Null if the queen has none.</summary>
    private async Task<long?> CopyAsync(string peer, long after, long last, CancellationToken cancellation)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(Limits.CallTimeout);
        using HttpResponseMessage answer = await client.GetAsync($"{peer}{RecordsEndpoint.Path}?after={after}&last={last}", timeout.Token);
        // A queen of an earlier release does not know the path.
        if (answer.StatusCode is HttpStatusCode.NoContent or HttpStatusCode.NotFound) return null;
        byte[] bytes = await answer.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(timeout.Token);
        int at = Array.IndexOf(bytes, (byte)'\n') + 1;
        RevisionSpan stretch = JsonSerializer.Deserialize(bytes.AsSpan(0, at), TimelineJson.Default.RevisionSpan);
        if (!stretch.Overlaps(after, last) || !bytes.AsSpan(at).StartsWith(RecordCodec.FileHeader))
        {
            throw new InvalidDataException("its records have another format");
        }
        var records = new List<TimelineRecord>();
        for (ArraySegment<byte> rest = new ArraySegment<byte>(bytes)[(at + RecordCodec.FileHeader.Length)..]; rest.Count > 0;)
        {
            records.Add(RecordCodec.Read(rest) ?? throw new InvalidDataException("a record is damaged"));
            rest = rest[RecordCodec.Measure(rest)!.Value.Frame..];
        }
        return await AddAsync(records, stretch, peer, cancellation) ? stretch.Last : null;
    }

    private async Task ReadStoreAsync(CancellationToken cancellation)
    {
        foreach (RevisionSpan gap in await GapsAsync(cancellation))
        {
            StoreSnapshot now = queen.Store.Snapshot();
            long after = Math.Max(gap.After, now.OldestKept.Value);
            if (after >= gap.Last || now.History(new Revision(after + 1), out IEnumerable<RevisionChanges> history) != StoreError.None)
            {
                continue;
            }
            // An empty last part stands for the revisions at the end that changed no key.
            foreach (RevisionChanges[] part in history.TakeWhile(one => one.Revision.Value <= gap.Last).Chunk(RevisionsAtOnce).Append([]))
            {
                RevisionSpan stretch = part is [var first, ..]
                    ? new RevisionSpan(after, part[^1].Revision.Value, first.Stamp.Wall.ToDateTime(), part[^1].Stamp.Wall.ToDateTime())
                    : new RevisionSpan(after, gap.Last, gap.Until, gap.Until);
                TimelineRecord[] records = [.. part.SelectMany(one =>
                    ChangeRecords.Of(new AppliedRevision(one.Revision.Value, one.Stamp.Wall.ToDateTime(), null, one.Events), codec.Keys))];
                if (after < gap.Last && !await AddAsync(records, stretch, "the store", cancellation)) return;
                after = stretch.Last;
            }
        }
    }

    private Task<bool> AddAsync(
        IReadOnlyList<TimelineRecord> records, RevisionSpan stretch, string source, CancellationToken cancellation) =>
        keeper.RunAsync(writer =>
        {
            writer.Add(records);
            keeper.Store.Cover(stretch);
            if (records.Count > 0) keeper.Log.TimelineFilled(stretch.After, stretch.Last, source);
        }, Limits.DiskTimeout, cancellation);
}
