using Hive.Timeline;

namespace Hive.Transfer.Copying;

/// <summary>
/// Finds what must come back with single objects: all that was collected with them, and the claims of StatefulSets. Controllers would
/// make these anew, with other passwords and without data. Pure.
/// </summary>
internal static class Companions
{
    /// <param name="then">The objects beside <paramref name="roots"/> at their time.</param>
    public static SavedObject[] Of(IReadOnlyList<SavedObject> roots, IReadOnlyList<SavedObject> then, IReadOnlyList<SavedObject> now)
    {
        var present = now.DistinctBy(item => item.Key).ToDictionary(item => item.Key);
        ILookup<string, SavedObject> owned = then.SelectMany(item => item.Owners.Select(owner => (Uid: $"{owner["uid"]}", Item: item)))
            .ToLookup(link => link.Uid, link => link.Item);
        ILookup<string, SavedObject> claims = then.Where(item => item.IsClaim).ToLookup(item => item.Namespace);
        bool IsLost(SavedObject item) =>
            !present.TryGetValue(item.Key, out SavedObject? same) || same.IsLeaving || same.VolumeName != item.VolumeName;

        List<SavedObject> found = [.. roots];
        HashSet<string> seen = [.. roots.Select(item => item.Uid)];
        for (int at = 0; at < found.Count; at++)
        {
            SavedObject item = found[at];
            bool isLost = IsLost(item);
            IEnumerable<SavedObject> mounted = claims[item.Namespace].Where(claim => StatefulClaims.Uses(item.Json, claim.Name, isLost));
            IEnumerable<SavedObject> needed = isLost ? mounted.Concat(owned[item.Uid].Where(item.CanOwn)) : mounted;
            found.AddRange(needed.Where(other => IsLost(other) && seen.Add(other.Uid)));
        }
        // A built-in workload makes its pods, ReplicaSets and Jobs again.
        bool isCustom = roots.Any(root => root.IsCustom);
        return [.. found.Skip(roots.Count).Where(item => isCustom || item.HoldsData)];
    }
}
