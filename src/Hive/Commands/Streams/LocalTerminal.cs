using System.Diagnostics;
using System.Runtime.InteropServices;
using Hive.Platform.Programs;

namespace Hive.Commands.Streams;

/// <summary>
/// The user's terminal in raw mode: every key is sent to the remote program at once, and only that
/// program's output is shown.
/// </summary>
internal sealed class LocalTerminal : IDisposable
{
    private readonly string _before;

    private LocalTerminal(string before) => _before = before;

    /// <summary>Null if standard input is not a terminal.</summary>
    public static LocalTerminal? TryTake()
    {
        if (Console.IsInputRedirected) return null;
        string before = Run("-g");
        Run("raw", "-echo");
        return new LocalTerminal(before);
    }

    /// <summary>Calls back with the current size, and after every change.</summary>
    public static IDisposable WatchSize(Action changed)
    {
        changed();
        return PosixSignalRegistration.Create((PosixSignal)28, _ => changed());
    }

    /// <summary>
    /// Columns and rows. Null if standard input is not a terminal. Does not use the framework's
    /// console, because that would change the terminal's settings.
    /// </summary>
    public static (int Columns, int Rows)? Size() =>
        !Console.IsInputRedirected && Run("size").Split(' ') is [var rows, var columns] && int.TryParse(rows, out int height)
            && int.TryParse(columns, out int width) ? (width, height) : null;

    public void Dispose() => Run(_before);

    /// <summary>Runs stty, which supports every terminal and exists on every system with a shell.</summary>
    private static string Run(params string[] arguments)
    {
        var start = new ProcessStartInfo("stty", arguments) { RedirectStandardOutput = true };
        using Process stty = ProgramRunner.StartOwned(start, endedBy: "the user, because a job in the background waits here");
        string printed = stty.StandardOutput.ReadToEnd().Trim();
        stty.WaitForExit();
        return printed;
    }
}
