namespace Hive.Api.Limits;

/// <summary>
/// The capacity that callers of the same priority share. A level cannot use the capacity of
/// another, so callers of one level cannot block the others.
/// </summary>
/// <param name="Name">The level's name in metrics and logs.</param>
/// <param name="Requests">Maximum number of requests at the same time.</param>
/// <param name="Streams">Maximum number of open watches, followed logs and sessions.</param>
public sealed record LevelShare(string Name, int Requests, int Streams)
{
    /// <summary>One caller can have at most a quarter of a level.</summary>
    internal const int CallerPart = 4;

    /// <summary>Maximum number of streams of one caller. Usually a quarter of all.</summary>
    public int StreamsPerCaller { get; init; } = Math.Max(1, Streams / CallerPart);
}
