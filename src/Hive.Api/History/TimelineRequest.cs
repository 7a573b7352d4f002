using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Objects;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>The parameters of <c>GET /hive/v1/timeline</c>.</summary>
/// <param name="Before">From the cursor, or from <c>until</c> if that is a revision.</param>
/// <param name="SinceRevision">Zero unless <c>since</c> is a revision.</param>
internal sealed record TimelineRequest(TimelineQuery Query, Position Before, long SinceRevision, DateTimeOffset? Until, int Limit)
{
    public static Outcome<TimelineRequest> Read(QueryParameters query, DateTimeOffset now, TimelineLimits limits)
    {
        if (!ReadMoment(query, "since", now).TryGet(out Moment since, out StatusError? error)) return error;
        if (!ReadMoment(query, "until", now).TryGet(out Moment until, out error)) return error;
        if (since.Time > now + ApiLimits.ClockDifference) return StatusErrors.BadRequest("since is in the future; name an earlier time");
        if (since.Time > until.Time || since.Revision > until.Revision) return StatusErrors.BadRequest("since must be before until");
        if (!query.Number("limit").TryGet(out long? limit, out error)) return error;
        if (limit < 1 || limit > limits.Entries.Most) return StatusErrors.BadRequest($"limit must be from 1 to {limits.Entries.Most}");
        if ((query.Text("before") is { Length: > 0 } cursor ? Position.Parse(cursor) : Position.End) is not { } before)
        {
            return StatusErrors.BadRequest("before must be the value of \"next\" in an earlier answer");
        }
        if (until.Revision < before.Revision) before = new Position(until.Revision.Value, long.MaxValue);
        string? resource = Part(query, "resource");
        // An empty group is the core group only together with a resource.
        string? group = resource is not null && query.Has("group") ? query.Text("group") : Part(query, "group");
        var selected = new TimelineQuery(Part(query, "namespace"), group, resource, Part(query, "name")) { Since = since.Time };
        return new TimelineRequest(selected, before, since.Revision ?? 0, until.Time, (int)(limit ?? limits.Entries.Usual));
    }

    /// <summary>True if something at this position, which lasted from one time to the other, belongs into the answer.</summary>
    public bool Includes(Position position, DateTimeOffset begin, DateTimeOffset end) =>
        position < Before && position.Revision >= SinceRevision && !(end < Query.Since) && !(begin > Until);

    private static string? Part(QueryParameters query, string name) => query.Text(name) is { Length: > 0 } text ? text : null;

    private static Outcome<Moment> ReadMoment(QueryParameters query, string name, DateTimeOffset now) =>
        Part(query, name) is not { } text ? default(Moment)
        : Moment.TryParse(text, now, out Moment moment) ? moment
        : StatusErrors.BadRequest($"{name}: \"{text}\" is not a point in time; use {Moment.Forms}");
}
