using Hive.Platform.Programs;

namespace Hive.Network.Nftables;

/// <summary>Runs the programs that change the machine's packet filter.</summary>
internal static class NftCommand
{
    /// <summary>The deadline grows by a second for this much input, so that a large ruleset is not killed again and again.</summary>
    private const int CharactersPerSecond = 10_000;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(20);

    /// <summary>
    /// Applies one nftables transaction. Returns null on success, otherwise the error. A failed
    /// transaction changes nothing.
    /// </summary>
    public static async Task<string?> ApplyAsync(string ruleset, CancellationToken cancellation)
    {
        (int? exitCode, _, string error) = await RunAsync("nft", ["-f", "-"], ruleset, cancellation);
        return exitCode switch { 0 => null, null => error, _ => $"nft rejected the ruleset: {error}" };
    }

    /// <summary>Runs a program with a text as its input.</summary>
    /// <returns>Exit code, output and error output. If the program cannot start or hangs, a null code and the
    /// reason.</returns>
    public static async Task<(int? ExitCode, string Output, string Error)> RunAsync(
        string program, IEnumerable<string> arguments, string input, CancellationToken cancellation)
    {
        TimeSpan deadline = Deadline + TimeSpan.FromSeconds(input.Length / CharactersPerSecond);
        var call = new ProgramCall(program, arguments, deadline) { Input = input };
        ProgramResult result = await ProgramRunner.RunAsync(call, cancellation);
        if (result is { ExitCode: null, HasTimedOut: false }) return (null, "", $"{program} cannot be run: {result.Error}");
        return (result.ExitCode, result.Output, result.Error.Trim());
    }
}
