using Hive.Context;
using Hive.Platform.Programs;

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
        ProgramResult result = await ProgramRunner.RunAsync(new ProgramCall(words[0], words[1..], timeout), cancellation);
        if (result.ExitCode == 0) return result.Output;
        if (result.HasTimedOut) throw new UpgradeException($"{line} did not end within {timeout.TotalSeconds:0} s");
        if (result.ExitCode is null) throw new UpgradeException($"{line} does not start: {result.Error}");
        throw new UpgradeException($"{line} ended with {result.ExitCode}: {result.Error.Split('\n')[0]}".TrimEnd(':', ' ', '.'));
    }
}
