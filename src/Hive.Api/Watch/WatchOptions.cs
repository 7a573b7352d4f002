using Hive.Api.Limits;
using Hive.Api.Protocol;

namespace Hive.Api.Watch;

/// <summary>The options of a watch.</summary>
/// <param name="From">Report changes after this revision. Null: after the newest one. Zero: start
/// at any revision.</param>
/// <param name="InitialEvents">True: first send the existing objects, then a bookmark that marks
/// their end. False: only changes. Null: the behaviour before this option existed.</param>
public sealed record WatchOptions(ulong? From, bool Bookmarks, bool? InitialEvents, TimeSpan Lasts)
{
    /// <summary>True if the existing objects are sent first.</summary>
    public bool SendsPresent => InitialEvents ?? From is null or 0;

    public static Outcome<WatchOptions> Read(QueryParameters query, ApiLimits limits)
    {
        if (!query.ResourceVersion().TryGet(out ulong? from, out StatusError? error)) return error;
        if (!query.Number("timeoutSeconds").TryGet(out long? seconds, out error)) return error;
        if (!query.Duration("timeout").TryGet(out TimeSpan? timeout, out error)) return error;
        bool? initial = query.Has("sendInitialEvents") ? query.Flag("sendInitialEvents") : null;
        string match = query.Text("resourceVersionMatch");
        if (query.Has("sendInitialEvents") && match != "NotOlderThan")
        {
            return StatusErrors.Invalid("ListOptions", "meta.k8s.io", "", "FieldValueForbidden", "resourceVersionMatch",
                "Forbidden: sendInitialEvents requires setting resourceVersionMatch to NotOlderThan");
        }
        if (!query.Has("sendInitialEvents") && match.Length > 0)
        {
            return StatusErrors.Invalid("ListOptions", "meta.k8s.io", "", "FieldValueForbidden", "resourceVersionMatch",
                "Forbidden: resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided");
        }
        if (match.Length > 0 && query.Text("continue").Length > 0)
        {
            return StatusErrors.Invalid("ListOptions", "meta.k8s.io", "", "FieldValueForbidden", "resourceVersionMatch",
                "Forbidden: resourceVersionMatch is forbidden when continue is provided");
        }
        TimeSpan lasts = seconds is > 0 and < 1_000_000 ? TimeSpan.FromSeconds(seconds.Value)
            : limits.WatchDefault + Random.Shared.NextDouble() * limits.WatchDefault;
        if (timeout is { } asked && asked < lasts) lasts = asked;
        return new WatchOptions(from, query.Flag("allowWatchBookmarks"), initial, lasts);
    }
}
