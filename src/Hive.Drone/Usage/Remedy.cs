namespace Hive.Drone.Usage;

/// <summary>An image that no pod needs.</summary>
/// <param name="Frees">An estimate of what its removal frees of the resource that is short.</param>
public sealed record SpareImage(string Id, long Frees);

/// <summary>
/// The images to remove and the pods to evict for a shortage. Together they free enough, and none of them
/// can be left out. If all images and pods cannot free enough, the remedy is empty.
/// </summary>
/// <param name="Pods">The largest comes first.</param>
public sealed record Remedy(IReadOnlyList<SpareImage> Images, IReadOnlyList<EvictionCandidate> Pods)
{
    public bool IsEmpty => Images.Count == 0 && Pods.Count == 0;

    /// <summary>Ends the shortage. Failing that, brings the node back to its threshold, where it can go on working.</summary>
    /// <param name="images">The one that was not used for the longest time comes first.</param>
    public static Remedy For(NodeCapacity room, Pressure shortage, IReadOnlyList<SpareImage> images, IEnumerable<EvictionCandidate> pods)
    {
        EvictionCandidate[] ranked = [.. PressureRules.Ranked(pods, shortage)];
        (long toEnd, long toThreshold) = PressureRules.Missing(room, shortage);
        return Freeing(toEnd, images, ranked) is { IsEmpty: false } whole ? whole : Freeing(toThreshold, images, ranked);
    }

    /// <summary>Starts with everything, and spares what is not needed. The last pod is spared first, and images last.</summary>
    public static Remedy Freeing(long missing, IReadOnlyList<SpareImage> images, IReadOnlyList<EvictionCandidate> ranked)
    {
        long surplus = images.Sum(image => image.Frees) + ranked.Sum(pod => pod.Used) - missing;
        if (surplus < 0) return new Remedy([], []);
        List<EvictionCandidate> victims = Needed(ranked, pod => pod.Used, ref surplus);
        return new Remedy(Needed(images, image => image.Frees, ref surplus), [.. victims.OrderByDescending(pod => pod.Used)]);
    }

    private static List<T> Needed<T>(IReadOnlyList<T> all, Func<T, long> frees, ref long surplus)
    {
        var needed = new List<T>();
        foreach (T one in all.Reverse())
        {
            if (frees(one) <= surplus) surplus -= frees(one);
            else needed.Insert(0, one);
        }
        return needed;
    }
}
