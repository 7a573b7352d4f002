using Hive.Api.Protocol;
using Hive.Objects;
using Hive.Store;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>The cluster at an earlier moment: from the store's history if that still has it, otherwise from the timeline.</summary>
/// <param name="Keys">Null if the store has the revision.</param>
internal sealed record PastState(KeyValueStore Store, PastKeys? Keys)
{
    /// <summary>The most keys that the warning about lost versions names.</summary>
    private const int NamedKeys = 5;

    public static async ValueTask<Outcome<PastState>> OpenAsync(
        KeyValueStore store, TimelineKeeper? timeline, Moment moment, CancellationToken cancellation)
    {
        StoreSnapshot now = store.Snapshot();
        bool isInStore = InStore(now, moment)?.Value >= now.OldestKept.Value;
        if (timeline is not null && !isInStore) await timeline.SettleAsync(timeline.Limits.SettleTimeout, cancellation);
        return Open(now, timeline, moment);
    }

    /// <summary>For a caller that has waited for the timeline's disk.</summary>
    public static Outcome<PastState> Open(StoreSnapshot now, TimelineKeeper? timeline, Moment moment)
    {
        if (moment.Revision > now.Revision.Value) return StatusErrors.TooNew(moment.Revision.Value, now.Revision.Value);
        if (InStore(now, moment) is { } kept && KeyValueStore.AsOf(now, kept) is { } past) return new PastState(past, null);
        var reach = HistoryReach.Of(now, timeline);
        if (timeline is null || reach.Revision >= now.OldestKept.Value || moment.Revision < reach.Revision || moment.Time < reach.Time)
        {
            return Forgotten(reach, timeline?.Problem);
        }
        long revision = moment.Revision ?? Math.Clamp(RevisionAt(timeline.Store, moment.Time!.Value), reach.Revision, now.OldestKept.Value);
        var keys = new PastKeys(now, timeline.Store, moment.Time);
        return new PastState(KeyValueStore.AsOf(now, new Revision(revision), keys), keys);
    }

    /// <summary>What the caller must know about an answer from the timeline. Call it after the objects were read.</summary>
    public IEnumerable<string> Warnings()
    {
        if (Keys is null) yield break;
        yield return "this state is from the timeline: a status may be newer, and objects that controllers made and removed are missing";
        if (Keys.HasGapAfter(Store.Revision))
        {
            yield return "this queen's timeline has a gap after that time, so deleted objects may be missing";
        }
        string[] objects = [.. Keys.Unknown.Where(key => key[^1] != '/')];
        if (objects.Length < Keys.Unknown.Count)
        {
            yield return "the timeline has dropped old entries of this kind, so deleted objects may be missing";
        }
        if (objects.Length == 0) yield break;
        yield return $"the versions of that time are lost for {objects.Length} objects, which are shown as they are now: "
            + string.Join(", ", objects.Take(NamedKeys).Select(key => key[RegistryKeys.Root.Length..]));
    }

    private static Revision? InStore(StoreSnapshot now, Moment moment)
    {
        if (moment.Revision is { } revision) return new Revision(revision);
        // The store does not know since when its oldest revision was the current one, unless it has the stamp of that revision.
        DateTimeOffset? since = HistoryReach.Of(now).Time ?? now.StampOf(now.OldestKept)?.Wall.ToDateTime();
        if (moment.Time < since) return null;
        return now.RevisionAt(new WallTime(moment.Time!.Value.UtcTicks), out Revision found) == StoreError.None ? found : null;
    }

    /// <summary>The revision before the first record or gap after the time.</summary>
    private static long RevisionAt(TimelineStore timeline, DateTimeOffset time)
    {
        Slot? next =
            timeline.Look(index => index.All.FirstOrDefault(slot => slot.Time > time && slot.Position < Position.After(slot.Revision)));
        long beforeGap =
            timeline.Coverage.Gaps.Where(gap => gap.Until > time).Select(gap => gap.After).DefaultIfEmpty(long.MaxValue).First();
        return Math.Min(next?.Revision - 1 ?? long.MaxValue, beforeGap);
    }

    private static StatusError Forgotten(HistoryReach reach, string? problem)
    {
        string since = reach.Time is { } oldest ? $" of {oldest.UtcDateTime:yyyy-MM-ddTHH:mm:ssZ}" : "";
        string advice = reach.Revision <= 1
            ? "the cluster is not older than that, so name a later time"
            : $"name a later time; {problem ?? "the settings keepTimeline and timelineSize say how much is kept from now on"}";
        return StatusErrors.Expired($"the cluster's history begins at revision {reach.Revision}{since}; {advice}");
    }
}
