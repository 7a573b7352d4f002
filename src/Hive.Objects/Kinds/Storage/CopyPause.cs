namespace Hive.Objects;

/// <summary>How long the pods of a claim may be paused, so that a copy of it is that of one moment.</summary>
/// <param name="Limit">Zero if the owner wants no pause, and accepts a copy that has changed meanwhile.</param>
/// <param name="Flaw">Why the claim's annotation cannot be read. The limit is the usual one then.</param>
public sealed record CopyPause(TimeSpan Limit, string? Flaw = null)
{
    public const string Annotation = "hive.io/copy-pause";

    /// <summary>The words by which accounts and warnings name a copy that is not of one moment.</summary>
    public const string Changed = "changed while it was copied";

    /// <summary>The reason of the event for such a clone.</summary>
    public const string ChangedReason = "CloneChanged";

    public static readonly TimeSpan Usual = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan Longest = TimeSpan.FromMinutes(5);

    public bool IsOff => Limit == TimeSpan.Zero;

    public static CopyPause Of(PersistentVolumeClaim? claim)
    {
        if (claim?.Metadata.Annotations.Get(Annotation) is not { } text) return new CopyPause(Usual);
        if (text == "0") return new CopyPause(TimeSpan.Zero);
        if (Moment.TrySpan(text, out TimeSpan limit) && limit <= Longest) return new CopyPause(limit);
        return new CopyPause(Usual, $"its annotation {Annotation} needs a duration from 0s to 5m, such as 20s");
    }

    /// <summary>Claims that share a moment get the shortest limit that one of them states.</summary>
    public static TimeSpan LimitOf(IEnumerable<PersistentVolumeClaim> claims) => claims
        .Where(claim => claim.Metadata.Annotations.ContainsKey(Annotation))
        .Select(claim => Of(claim).Limit)
        .DefaultIfEmpty(Usual)
        .Min();
}
