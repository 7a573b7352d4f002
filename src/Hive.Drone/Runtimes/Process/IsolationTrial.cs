using Hive.Drone.Contracts;
using Hive.Drone.Runtimes.Process.Cells;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process;

/// <summary>Finds out whether containers can have their own root file system on this machine, by running one.</summary>
internal static class IsolationTrial
{
    private const long RoomNeeded = 1 << 20;

    /// <summary>Long enough for a small machine during its boot, because the result holds until the drone starts again.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ExitPoll = TimeSpan.FromMilliseconds(20);

    /// <returns>An empty text if they can, otherwise the reason.</returns>
    public static async Task<string> RunAsync(ProcessPaths paths, string cell, CancellationToken cancellation)
    {
        if (!HostCalls.IsRoot) return "not root";
        if (FindBanOnPrograms(paths) is { } ban) return ban;
        if (paths.Root.AsSpan().IndexOfAny(',', ':', '\\') >= 0)
        {
            return "the name of the data directory contains a comma, colon or backslash";
        }
        string trial = Path.Combine(paths.Root, "trial");
        // The trial writes files. On a full disk, the result of the last one holds.
        if (new DriveInfo(paths.Root).AvailableFreeSpace < RoomNeeded && File.Exists(Path.Combine(trial, "exit"))) return "";
        FileTree.Delete(trial);
        Directory.CreateDirectory(Path.Combine(trial, "root"));
        ProgramFile.Write(Path.Combine(trial, "root", "cell"), SystemFile.ReadBytes(cell));
        var spec = new CellSpec();
        spec.Add("log", Path.Combine(trial, "log")).Add("exit", Path.Combine(trial, "exit")).Add("state", Path.Combine(trial, "state"));
        spec.Root(trial, new ProcessImage("", [Path.Combine(trial, "root")], new()), []);
        spec.Add("arg", "/cell").Add("arg", "true");
        string file = Path.Combine(trial, "cell.spec");
        spec.WriteTo(file);
        ExecOutcome outcome = await CellCommand.RunAsync(cell, ["shim", file], Limit, cancellation);
        if (outcome.ExitCode != 0) return outcome.Problem.Length > 0 ? $"an empty test program: {outcome.Problem}" : Said(outcome);
        // The container's supervisor writes to this directory until it has stored the exit code.
        HostTime until = HostClock.Now() + Limit;
        while (!File.Exists(Path.Combine(trial, "exit")))
        {
            if (HostClock.Now() >= until) return $"an empty test program did not end within {Limit.TotalSeconds} s";
            await Task.Delay(ExitPoll, cancellation);
        }
        return "";
    }

    /// <summary>Says what to do if the kernel runs no program from the drone's folder. Returns null otherwise.</summary>
    public static string? FindBanOnPrograms(ProcessPaths paths) => Mounts.ForbidsPrograms(paths.Root)
        ? $"{paths.Root} is mounted with noexec. Mount it without that option, and restart the drone"
        : null;

    private static string Said(ExecOutcome outcome) =>
        outcome.Output.Trim() is { Length: > 0 } said ? said : $"an empty test program ended with {outcome.ExitCode}";
}
