namespace Hive;

/// <summary>The health of one background loop.</summary>
/// <param name="Failures">Counted since the process started.</param>
/// <param name="SuccessAgeSeconds">Null before the first successful step.</param>
/// <param name="FailingSeconds">The age of the first failure since the last recovery. Null if the loop works.</param>
/// <param name="Trouble">The last failure. Null unless the loop keeps failing.</param>
public sealed record LoopReport(string Name, long Failures, long? SuccessAgeSeconds, long? FailingSeconds, string? Trouble);
