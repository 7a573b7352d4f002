using System.Text.Json;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>
/// <c>GET /hive/v1/timeline/records?after=REVISION&amp;last=REVISION</c>: the first stretch of these
/// revisions that this queen has, for a queen that lacks them. The answer is the stretch as one line
/// of JSON, and then the content of a file of records. 204 if this queen has none of them.
/// </summary>
internal sealed class RecordsEndpoint(TimelineKeeper? keeper, ApiLimits limits) : IEndpoint
{
    public const string Path = TimelineEndpoint.Path + "/records";

    public async ValueTask<bool> TryServeAsync(ApiRequest request)
    {
        if (request.Path != Path) return false;
        if (await AnswerAsync(request) is { } error) await request.RefuseAsync(error);
        return true;
    }

    private async ValueTask<StatusError?> AnswerAsync(ApiRequest request)
    {
        if (!request.IsMethod("GET")) return StatusErrors.MethodNotAllowed;
        if (!request.Query.Number("after").TryGet(out long? after, out StatusError? error)) return error;
        if (!request.Query.Number("last").TryGet(out long? last, out error)) return error;
        if (!(after < last)) return StatusErrors.BadRequest("after and last must be revisions, and after must be the lower one");
        if (keeper is not null && !await keeper.SettleAsync(keeper.Limits.SettleTimeout, request.Cancellation))
        {
            return StatusErrors.Unavailable(keeper.Problem ?? "this queen's timeline is busy");
        }
        if (keeper?.Store.Coverage.Spans.Where(span => span.Overlaps(after.Value, last.Value)).ToArray() is not [var known, ..])
        {
            request.Http.Response.StatusCode = 204;
            return null;
        }
        RevisionSpan stretch = known with { After = Math.Max(known.After, after.Value), Last = Math.Min(known.Last, last.Value) };
        Slot[] slots = keeper.Store.Look(index => Select(index, ref stretch, keeper.Limits.AnswerBytes));
        // When a revision was made is known only for records.
        if (stretch.After > known.After) stretch = stretch with { Since = slots is [var first, ..] ? first.Time : stretch.Until };
        using var answer = new MemoryStream();
        JsonSerializer.Serialize(answer, stretch, TimelineJson.Default.RevisionSpan);
        answer.Write([(byte)'\n', .. RecordCodec.FileHeader]);
        foreach (Slot slot in slots)
        {
            if (keeper.Store.Read(slot) is not { } record) return StatusErrors.Unavailable("this queen's timeline has just changed");
            RecordCodec.Write(record, answer);
        }
        ReadOnlyMemory<byte> bytes = answer.GetBuffer().AsMemory(0, (int)answer.Length);
        await ResponseWriting.WriteAsync(request.Http, 200, bytes, "application/octet-stream", limits);
        return null;
    }

    /// <summary>Shortens the stretch to whole revisions of about this size.</summary>
    private static Slot[] Select(TimelineIndex index, ref RevisionSpan stretch, long bytes)
    {
        var slots = new List<Slot>();
        foreach (Slot slot in index.After(Position.After(stretch.After)))
        {
            if (bytes <= 0 && slot.Revision <= stretch.Last && slots[^1] is var last && slot.Revision > last.Revision
                && last.Revision > stretch.After)
            {
                stretch = stretch with { Last = last.Revision, Until = last.Time };
            }
            // A later record of thinning says that the stretch lacks records of its key.
            if (slot.Revision > stretch.Last && slot.Type != RecordType.Thinned) continue;
            slots.Add(slot);
            bytes -= slot.Place.Length;
        }
        return [.. slots];
    }
}
