using System.ComponentModel;
using System.Diagnostics;
using Hive.Context;

namespace Hive.Installation.Upgrading;

/// <summary>Runs a program that may be broken, or may wait for one.</summary>
internal static class TimedCall
{
    public static readonly TimeSpan Usual = TimeSpan.FromMinutes(1);

    /// <summary>Returns the output.</summary>
    /// <exception cref="UpgradeException">The program has failed, or was killed after the time.</exception>
    public static async Task<string> RunAsync(string[] words, TimeSpan timeout, CancellationToken cancellation)
    {
        string line = ShellCommand.Cite($"{ShellCommand.OfArguments(words)}");
        using var process = new Process();
        process.StartInfo = new(words[0], words[1..]) { RedirectStandardOutput = true, RedirectStandardError = true };
        try
        {
            process.Start();
            Task<string> output = process.StandardOutput.ReadToEndAsync(cancellation);
            Task<string> error = process.StandardError.ReadToEndAsync(cancellation);
            await Task.WhenAll(output, error, process.WaitForExitAsync(cancellation)).WaitAsync(timeout, cancellation);
            if (process.ExitCode == 0) return await output;
            throw new UpgradeException($"{line} ended with {process.ExitCode}: {(await error).Split('\n')[0]}".TrimEnd(':', ' ', '.'));
        }
        catch (Win32Exception failure)
        {
            throw new UpgradeException($"{line} does not start: {failure.Message}");
        }
        catch (TimeoutException)
        {
            process.Kill();
            throw new UpgradeException($"{line} did not end within {timeout.TotalSeconds:0} s");
        }
    }
}
