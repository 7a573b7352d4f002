using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Hive.TestKit;

/// <summary>The numbers of Linux on x86-64 and ARM64.</summary>
public enum Signal
{
    Interrupt = 2,
    Kill = 9,
    Terminate = 15,
    Continue = 18,
    Stop = 19,
}

/// <summary>Sends signals to the processes that a test has started.</summary>
public static partial class Signals
{
    /// <returns>False if the process has ended.</returns>
    public static bool Send(int process, Signal signal)
    {
        // Zero and negative numbers name whole groups of processes.
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(process);
        return Kill(process, (int)signal) == 0;
    }

    /// <summary>Sends SIGTERM, continues a paused process, and waits for its end.</summary>
    /// <returns>False if the process did not end and was killed.</returns>
    public static async Task<bool> TerminateAsync(Process process)
    {
        if (process.HasExited) return true;
        Send(process.Id, Signal.Terminate);
        Send(process.Id, Signal.Continue);
        try
        {
            await Poll.UntilAsync(() => process.HasExited, "the process ends");
            return true;
        }
        catch (TimeoutException)
        {
            process.Kill();
            await Poll.UntilAsync(() => process.HasExited, "the killed process ends");
            return false;
        }
    }

    /// <summary>Stops members side by side.</summary>
    /// <returns>The names of those that had to be killed.</returns>
    public static async Task<string[]> TerminateAllAsync(IEnumerable<(string Name, Process Process)> members)
    {
        string?[] killed = await Task.WhenAll(members.Select(async member => await TerminateAsync(member.Process) ? null : member.Name));
        return [.. killed.OfType<string>()];
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int process, int signal);
}
