namespace Hive.Transfer.Copying;

internal enum CopyOutcome
{
    Copied,

    Deleted,

    /// <summary>The cluster had the object already.</summary>
    Present,

    /// <summary>The cluster had the object with other content, which stays.</summary>
    Differs,

    /// <summary>The cluster makes such objects itself, or the plan leaves it out.</summary>
    Derived,

    /// <summary>It needs something that is not there yet. Another copy finishes it.</summary>
    Waits,

    Failed,
}

/// <param name="Note">Why the object waits or has failed, or how its copy differs. Otherwise empty.</param>
internal sealed record CopyResult(SavedObject Object, CopyOutcome Outcome, string Note = "");

internal sealed record CopyOptions
{
    /// <summary>How long the copy waits in all for the pods of webhooks and aggregated APIs.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Gets the number of objects that were sent and the number of all, from any thread.</summary>
    public Action<int, int>? Progress { get; init; }

    /// <summary>Gets a sentence before a long wait.</summary>
    public Action<string>? Waiting { get; init; }
}
