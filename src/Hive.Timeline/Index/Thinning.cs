namespace Hive.Timeline;

/// <summary>
/// Decides what a full timeline drops: first the oldest records of the busiest objects, then those
/// of the busiest families, then those of the busiest namespaces, and only then the oldest of all.
/// </summary>
public static class Thinning
{
    /// <summary>A full timeline shrinks to this part of its size, so that the work is seldom needed.</summary>
    public const double Target = 0.8;

    /// <summary>An object is busy if it takes more than this part of the size.</summary>
    public const double ObjectShare = 0.001;

    /// <summary>A family is busy if it takes more than this part of the size.</summary>
    public const double FamilyShare = 0.1;

    /// <summary>A namespace is busy if it takes more than this part of the size. All outside namespaces counts as one.</summary>
    public const double NamespaceShare = 0.1;

    /// <summary>The records to add, which replace those of busy objects.</summary>
    public static IReadOnlyList<TimelineRecord> OfObjects(TimelineIndex index, long size) =>
        [.. Cuts(Liable(index, size).GroupBy(slot => (slot.Family, slot.Name)), Excess(index, size), (long)(size * ObjectShare))
            .Select(cut => Marker(cut, cut.Key, "earlier entries were dropped, because there were so many of them"))];

    /// <summary>The records to add, which replace those of busy families.</summary>
    public static IReadOnlyList<TimelineRecord> OfFamilies(TimelineIndex index, long size) =>
        [.. Cuts(Liable(index, size).GroupBy(slot => slot.Family), Excess(index, size), (long)(size * FamilyShare))
            .Select(FamilyMarker)];

    /// <summary>The records to add, which replace the oldest ones of busy namespaces: one for each family that loses any.</summary>
    public static IReadOnlyList<TimelineRecord> OfNamespaces(TimelineIndex index, long size)
    {
        ILookup<string, Slot> spaces = index.All.ToLookup(slot => slot.Family.Namespace, StringComparer.Ordinal);
        return [.. Cuts(spaces, Excess(index, size), (long)(size * NamespaceShare))
            .SelectMany(cut => spaces[cut.Family.Namespace].TakeWhile(slot => slot.Position <= cut.Position).GroupBy(slot => slot.Family))
            .Where(dropped => dropped.Sum(slot => slot.Weight) > Slot.LeastWeight).Select(dropped => FamilyMarker(dropped.Last()))];
    }

    /// <summary>The newest record that must expire so that the others fit. Null if all fit.</summary>
    public static Slot? LastTooMany(TimelineIndex index, long size)
    {
        long excess = index.Weight > size * (1 + Target) / 2 ? Excess(index, size) : 0;
        return index.All.TakeWhile(slot => (excess -= slot.Weight) + slot.Weight > 0).LastOrDefault();
    }

    /// <summary>The newest record before a time. Null if there is none.</summary>
    public static Slot? LastBefore(TimelineIndex index, DateTimeOffset time) =>
        index.All.TakeWhile(slot => slot.Time < time).LastOrDefault();

    private static long Excess(TimelineIndex index, long size) => index.Weight - (long)(size * Target);

    /// <summary>The records of the busiest namespaces, if those alone can free the excess. Otherwise all records.</summary>
    private static IEnumerable<Slot> Liable(TimelineIndex index, long size)
    {
        long excess = Excess(index, size);
        Dictionary<string, long> weights = index.All
            .AggregateBy(slot => slot.Family.Namespace, 0L, (sum, slot) => sum + slot.Weight).ToDictionary();
        long limit = CommonLimit([.. weights.Values], excess, (long)(size * NamespaceShare));
        return Above(weights.Values, limit) >= excess ? index.All.Where(slot => weights[slot.Family.Namespace] > limit) : index.All;
    }

    /// <summary>The highest limit for all weights that frees the excess, but not less than <paramref name="least"/>.</summary>
    private static long CommonLimit(long[] weights, long excess, long least)
    {
        long limit = least, tooHigh = weights.DefaultIfEmpty().Max();
        while (limit + 1 < tooHigh)
        {
            long middle = (limit + tooHigh) / 2;
            if (Above(weights, middle) >= excess) limit = middle;
            else tooHigh = middle;
        }
        return limit;
    }

    private static long Above(IEnumerable<long> weights, long limit) => weights.Sum(weight => Math.Max(0, weight - limit));

    private static TimelineRecord FamilyMarker(Slot cut) =>
        Marker(cut, cut.Family.Prefix, $"earlier entries of {Describe(cut.Family)} were dropped, because there were so many of them");

    private static string Describe(ObjectFamily family) => family.Prefix.Length == 0 ? "the queens"
        : family.Namespace.Length == 0 ? family.QualifiedResource
        : $"{family.QualifiedResource} in {family.Namespace}";

    private static TimelineRecord Marker(Slot cut, string key, string summary) =>
        new(new RecordHead(cut.Position, cut.Time, RecordType.Thinned, key)) { Summary = summary };

    /// <summary>
    /// Finds the highest common limit that frees the excess, and for each group above it the last
    /// record to drop. A group keeps its newest record.
    /// </summary>
    private static IEnumerable<Slot> Cuts(IEnumerable<IEnumerable<Slot>> groups, long excess, long least)
    {
        if (excess <= 0) yield break;
        (Slot[] Slots, long Weight)[] busy = [.. groups.Where(group => group.Sum(slot => slot.Weight) > least)
            .Select(group => (group.ToArray(), group.Sum(slot => slot.Weight)))];
        long limit = CommonLimit([.. busy.Select(group => group.Weight)], excess, least);
        foreach ((Slot[] slots, long weight) in busy.Where(group => group.Weight > limit))
        {
            int dropped = 0;
            for (long left = weight + Slot.LeastWeight; left > limit && dropped < slots.Length - 1; dropped++)
            {
                left -= slots[dropped].Weight;
            }
            if (slots.Take(dropped).Sum(slot => slot.Weight) > Slot.LeastWeight) yield return slots[dropped - 1];
        }
    }
}
