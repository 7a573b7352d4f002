using System.Globalization;
using Hive.Store;

namespace Hive.Api.History;

/// <summary>The oldest state that a queen can show.</summary>
/// <param name="Time">Null if nothing has changed since that revision.</param>
internal readonly record struct HistoryReach(long Revision, DateTimeOffset? Time)
{
    /// <summary>Of the store's own history, which has every version.</summary>
    public static HistoryReach Of(StoreSnapshot now) => new(now.OldestKept.Value, now.StampOf(now.OldestKept.Next)?.Wall.ToDateTime());

    /// <summary>Of the store and the timeline together.</summary>
    public static HistoryReach Of(StoreSnapshot now, TimelineKeeper? timeline) =>
        timeline?.Store.Coverage.Oldest is { } span && span.After < now.OldestKept.Value ? new(span.After, span.Since) : Of(now);

    /// <summary>The form of times in answers.</summary>
    public static string? Text(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
