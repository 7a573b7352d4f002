namespace Hive.Platform.Loops;

/// <summary>A line for the log.</summary>
/// <param name="Problem">Null if the loop has recovered.</param>
/// <param name="Exception">Null unless the loop has thrown one.</param>
public sealed record LoopEvent(string Name, string? Problem, Exception? Exception = null);
