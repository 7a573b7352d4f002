using Hive.Drone.Contracts;
using Hive.Platform.Programs;

namespace Hive.Network.Nftables;

/// <summary>Runs the programs that change the machine's packet filter.</summary>
internal static class NftCommand
{
    /// <summary>The deadline grows by a second for this much input, so that a large ruleset is not killed again and again.</summary>
    private const int CharactersPerSecond = 10_000;

    private const string Rejection = "nft rejected the ruleset: ";

    /// <summary>The longest deadline stays below that of a loop's step, which is two minutes.</summary>
    private static readonly int[] DeadlineSeconds = [20, 40, 80];

    /// <summary>Each timeout in this process selects the next deadline, so that a slow machine gets its rules too.</summary>
    private static int _timeouts;

    /// <summary>
    /// Applies one nftables transaction. Returns null on success, otherwise the error. A failed
    /// transaction changes nothing.
    /// </summary>
    public static async Task<string?> ApplyAsync(string ruleset, CancellationToken cancellation) =>
        ProblemOf(await RunAsync("nft", ["-f", "-"], ruleset, cancellation));

    /// <summary>False for a timeout, which says nothing about the rules.</summary>
    public static bool IsRejection(string? problem) => problem?.StartsWith(Rejection, StringComparison.Ordinal) == true;

    /// <summary>Lets the kernel try a transaction, and drop it. Returns the first line of the error, or null.</summary>
    public static async Task<string?> FindRejectionAsync(string ruleset, CancellationToken cancellation)
    {
        ProgramResult result = await RunAsync("nft", ["--check", "-f", "-"], ruleset, cancellation);
        return result.ExitCode is 0 or null ? null : result.Error.Split('\n')[0].Split("Error: ")[^1];
    }

    /// <summary>
    /// Finds out whether this machine can use nftables. Returns null, or why it cannot. A timeout is
    /// never the answer, because the caller would then go without nftables until its next start.
    /// </summary>
    /// <exception cref="DroneStartException">Each attempt has timed out.</exception>
    public static async Task<string?> ProbeAsync(string ruleset, CancellationToken cancellation)
    {
        for (int attempt = 0; attempt < DeadlineSeconds.Length; attempt++)
        {
            ProgramResult result = await RunAsync("nft", ["-f", "-"], ruleset, cancellation);
            if (!result.HasTimedOut) return ProblemOf(result);
        }
        throw new DroneStartException("nft hangs on this machine; start the drone again when `nft list tables` answers");
    }

    /// <summary>Runs a program with a text as its input.</summary>
    public static async Task<ProgramResult> RunAsync(
        string program, IEnumerable<string> arguments, string input, CancellationToken cancellation)
    {
        int seconds = DeadlineSeconds[Math.Min(Volatile.Read(ref _timeouts), DeadlineSeconds.Length - 1)];
        TimeSpan deadline = TimeSpan.FromSeconds(seconds + (input.Length / CharactersPerSecond));
        var call = new ProgramCall(program, arguments, deadline) { Input = input };
        ProgramResult result = await ProgramRunner.RunAsync(call, cancellation);
        if (result.HasTimedOut) Interlocked.Increment(ref _timeouts);
        bool cannotStart = result is { ExitCode: null, HasTimedOut: false };
        return result with { Error = cannotStart ? $"{program} cannot be run: {result.Error}" : result.Error.Trim() };
    }

    private static string? ProblemOf(ProgramResult result) => result.ExitCode switch
    {
        0 => null,
        null => result.Error,
        _ => Rejection + result.Error,
    };
}
