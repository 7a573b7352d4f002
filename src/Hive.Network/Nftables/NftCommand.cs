using System.Diagnostics;

namespace Hive.Network.Nftables;

/// <summary>Runs the programs that change the machine's packet filter.</summary>
internal static class NftCommand
{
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
    /// <returns>Exit code, output and error output. If the program cannot be started, a null code and the
    /// reason.</returns>
    public static async Task<(int? ExitCode, string Output, string Error)> RunAsync(
        string program, IEnumerable<string> arguments, string input, CancellationToken cancellation)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardError = true,
            RedirectStandardOutput = true,
        };
        try
        {
            using Process process = Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start");
            Task<string> output = process.StandardOutput.ReadToEndAsync(cancellation);
            Task<string> error = process.StandardError.ReadToEndAsync(cancellation);
            await process.StandardInput.WriteAsync(input.AsMemory(), cancellation);
            process.StandardInput.Close();
            string said = (await error).Trim();
            await process.WaitForExitAsync(cancellation);
            return (process.ExitCode, await output, said);
        }
        catch (Exception failure) when (failure is System.ComponentModel.Win32Exception or IOException)
        {
            return (null, "", $"{program} cannot be run: {failure.Message}");
        }
    }
}
