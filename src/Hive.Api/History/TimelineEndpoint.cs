using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Authorization;
using Hive.Api.Callers;
using Hive.Api.Http;
using Hive.Api.Protocol;
using Hive.Api.Storage;
using Hive.Objects;
using Hive.Primitives;
using Hive.Queen;
using Hive.Store;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>
/// <c>GET /hive/v1/timeline</c>: the entries that the caller may read, newest first. It also answers
/// without a majority, because that is when they are needed.
/// </summary>
internal sealed class TimelineEndpoint(
    IQueen queen, ObjectStorage storage, TimelineKeeper? keeper, TimelineReader reader, Authorizer authorizer, TimeProvider time)
    : IEndpoint
{
    public const string Path = "/hive/v1/timeline";

    /// <summary>Bounds the search for a namespace's images.</summary>
    private const int MostPods = 1000;

    private readonly TimelineLimits _limits = keeper?.Limits ?? new TimelineLimits();

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != Path) return false;
        if (!(await ReadAsync(request)).TryGet(out JsonObject? answer, out StatusError? error)) await request.RefuseAsync(error);
        else await request.AnswerLineAsync(200, answer);
        return true;
    }

    private static JsonObject ToJson(TimelineEntry entry)
    {
        var json = new JsonObject
        {
            ["revision"] = entry.Revision,
            ["time"] = HistoryReach.Text(entry.Time),
            ["type"] = JsonNamingPolicy.CamelCase.ConvertName(entry.Type.ToString()),
        };
        if (entry.Subject is { } subject) json["object"] = subject.ToJson();
        (json["user"], json["program"], json["summary"]) = (entry.User, entry.Program, entry.Summary);
        json["changes"] = new JsonArray([.. entry.Changes.Select(change => change.ToJson())]);
        json["lines"] = new JsonArray([.. entry.Lines.Select(line => JsonValue.Create(line))]);
        if (entry.Undo is { } undo) json["undo"] = undo.ToJson();
        return json;
    }

    private async ValueTask<Outcome<JsonObject>> ReadAsync(ApiRequest request)
    {
        if (!request.IsMethod("GET")) return StatusErrors.MethodNotAllowed;
        if (!TimelineRequest.Read(request.Query, time.GetUtcNow(), _limits).TryGet(out TimelineRequest? asked, out StatusError? error))
        {
            return error;
        }
        bool isCurrent = await CatchUpAsync(request.Cancellation);
        bool isSettled = keeper is null || await keeper.SettleAsync(_limits.SettleTimeout, request.Cancellation);
        return await request.Account.WorkAsync(budget => Read(request, asked, isCurrent, isSettled, budget));
    }

    private Outcome<JsonObject> Read(ApiRequest request, TimelineRequest asked, bool isCurrent, bool isSettled, WorkBudget budget)
    {
        StoreSnapshot now = queen.Store.Snapshot();
        var rights = new EntryRights(authorizer, request.User, now);
        TimelineEntry? outage = isCurrent ? null : Outage(now, asked, rights);
        int? gaps = keeper?.Store.Coverage.Spans.Length;
        JsonObject answer = Page(asked, rights, outage, budget);
        // A damaged record becomes a gap when it is read.
        if (keeper?.Store.Coverage.Spans.Length > gaps) answer = Page(asked, rights, outage, budget);
        (HistoryReach reach, HistoryReach exact) = (HistoryReach.Of(now, keeper), HistoryReach.Of(now));
        (answer["oldestRevision"], answer["oldestTime"]) = (reach.Revision, HistoryReach.Text(reach.Time));
        (answer["exactRevision"], answer["exactTime"]) = (exact.Revision, HistoryReach.Text(exact.Time));
        string? note = keeper is null ? "this queen keeps no timeline"
            : keeper.Problem ?? (!isSettled ? "this queen's disk is slow, so the newest entries may be missing"
            : !isCurrent ? "this queen does not reach a majority, so the newest entries may be missing" : null);
        if (note is not null) answer["note"] = note;
        return request.Permit?.Revocation() is { } revoked ? revoked : answer;
    }

    /// <summary>Waits for the writes that other queens have acknowledged. False without a majority.</summary>
    private async ValueTask<bool> CatchUpAsync(CancellationToken cancellation)
    {
        if (queen.Status.Leader.IsNone) return false;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(_limits.SettleTimeout);
        try
        {
            return (await queen.ReadAsync(limit.Token)).Code == QueenCode.Ok;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>A time without a majority is in the log only when it has ended.</summary>
    private TimelineEntry? Outage(StoreSnapshot now, TimelineRequest asked, EntryRights rights)
    {
        DateTimeOffset last = now.Stamp.Wall.ToDateTime();
        bool isShown = asked.Query with { Since = null } == new TimelineQuery() && rights.SeesQueens && now.Stamp.Wall.Ticks > 0
            && time.GetUtcNow() - last >= Elections.Outage
            && asked.Includes(new Position(now.Revision.Value, long.MaxValue - 1), last, time.GetUtcNow());
        string summary = $"this queen has had no majority for {Elections.Length(time.GetUtcNow() - last)}, and still has none";
        return isShown ? new TimelineEntry(now.Revision.Value, last, EntryType.NoMajority, null) { Summary = summary } : null;
    }

    /// <summary>The entries up to the limits, and the cursor for the rest.</summary>
    private JsonObject Page(TimelineRequest asked, EntryRights rights, TimelineEntry? outage, WorkBudget budget)
    {
        JsonArray entries = [];
        var changes = new Dictionary<Slot, JsonObject>();
        if (outage is not null) entries.Add((JsonNode)ToJson(outage));
        Position last = new(queen.Store.Revision.Value, long.MaxValue - 1);
        long bytes = 0, lastStep = budget.Steps + ComparisonBudget.MaxSteps;
        foreach ((Position position, Slot? slot, TimelineEntry? gap) in Candidates(asked, rights))
        {
            // Each page passes at least one record, so that the cursor advances.
            bool isSpent = bytes > 0 && (budget.IsSpent || budget.Steps >= lastStep);
            if (entries.Count >= asked.Limit || bytes >= _limits.AnswerBytes || isSpent)
            {
                return new JsonObject { ["entries"] = entries, ["next"] = last.ToString() };
            }
            (last, bytes) = (position, bytes + (slot?.Place.Length ?? 0));
            if ((gap ?? reader.EntryOf(slot!, budget)) is not { } entry) continue;
            // The paths can be much longer than the record.
            bytes += entry.Changes.Sum(change => change.Path.Length);
            JsonObject json = ToJson(rights.WithAllowedLines(entry));
            if (slot is { IsWrite: true }) json["change"] = DescribeChange(slot, rights, changes, budget);
            entries.Add((JsonNode)json);
        }
        return new JsonObject { ["entries"] = entries };
    }

    /// <param name="known">The descriptions for the writes of the changes that this page has met.</param>
    private JsonNode DescribeChange(Slot write, EntryRights rights, Dictionary<Slot, JsonObject> known, WorkBudget budget)
    {
        if (known.TryGetValue(write, out JsonObject? description)) return description.DeepClone();
        Slot[] visible = [.. reader.FindChange(write, budget).Where(rights.Allows)];
        description = new Change([.. visible.Select(RecordEntries.Outline)]).ToJson();
        foreach (Slot slot in visible) known[slot] = description;
        return description.DeepClone();
    }

    /// <summary>The history of a namespace includes the pushes of the images that its pods have.</summary>
    private TimelineQuery WithImages(TimelineQuery query, EntryRights rights)
    {
        if (query is not { Namespace: { Length: > 0 } space, Group: null, Resource: null, Name: null }) return query;
        StoreSnapshot now = storage.Local;
        bool seesPods = rights.Allows(new AccessRequest("list", "", "pods", "", space, ""), now.Revision.Value);
        if (!seesPods || !storage.Scan<PushedImage>(now, "").Any()) return query;
        return query with { Images = storage.Scan<Pod>(now, space).Take(MostPods).SelectMany(PushedImages.NamedBy).ToHashSet() };
    }

    /// <summary>The allowed records and the gaps between them, newest first.</summary>
    private IEnumerable<(Position Position, Slot? Slot, TimelineEntry? Gap)> Candidates(TimelineRequest asked, EntryRights rights)
    {
        var gaps = new Stack<RevisionSpan>((keeper?.Store.Coverage.Gaps ?? [])
            .Where(gap => asked.Includes(Position.After(gap.Last), gap.Since, gap.Until)));
        IEnumerable<Slot?> slots = reader.SlotsOf(WithImages(asked.Query, rights), asked.Before)
            .TakeWhile(slot => slot.Revision >= asked.SinceRevision)
            .Where(slot => !(slot.Time > asked.Until) && rights.Allows(slot));
        foreach (Slot? slot in slots.Append(null))
        {
            while (gaps.TryPeek(out RevisionSpan gap) && !(slot?.Position > Position.After(gap.Last)))
            {
                gaps.Pop();
                yield return (Position.After(gap.Last), null, new TimelineEntry(gap.Last, gap.Until, EntryType.Gap, null)
                {
                    Summary = $"this queen has no record of the {Elections.Length(gap.Until - gap.Since)} before this "
                        + $"(revisions {gap.After + 1} to {gap.Last})",
                });
            }
            if (slot is not null) yield return (slot.Position, slot, null);
        }
    }
}
