namespace Hive.Platform.Programs;

/// <summary>How a program has ended.</summary>
/// <param name="ExitCode">Null if the program could not start, or has missed its deadline.</param>
/// <param name="Error">Its standard error. Without an exit code, the reason for that.</param>
public sealed record ProgramResult(int? ExitCode, string Output, string Error)
{
    public bool HasTimedOut { get; init; }
}
