using System.ComponentModel;
using System.Diagnostics;
using Hive.Platform;
using Hive.Platform.Programs;

namespace Hive.Drone.Shell;

/// <summary>Runs the programs of the class <c>standby</c>. Each method throws <see cref="IOException"/> if one fails.</summary>
internal static class BtrfsPrograms
{
    /// <summary>For a program that reads a whole volume.</summary>
    public static readonly TimeSpan LongDeadline = TimeSpan.FromDays(1);

    /// <summary>A transfer has no deadline, but ends if no byte passes for this time.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(5);

    private const int LongestMessage = 300;

    private static readonly (string Program, string Package)[] Needed =
        [("btrfs", "btrfs-progs"), ("mkfs.btrfs", "btrfs-progs"), ("mount", "mount"), ("losetup", "mount")];

    /// <summary>Says why this node cannot hold such volumes. Returns null if it can.</summary>
    public static async Task<string?> FindLackAsync(CancellationToken cancellation)
    {
        if (!Environment.IsPrivilegedProcess || UserNamespace.IsNested) return "its drone does not run as the machine's root";
        foreach ((string program, string package) in Needed)
        {
            if (Find(program) is null) return $"it has no program {program}; install the package {package} there";
        }
        if (!File.Exists("/dev/loop-control")) return "it has no loop devices";
        if (!KernelHasBtrfs()) await TryRunAsync("modprobe", ["btrfs"], cancellation);
        return KernelHasBtrfs() ? null : "its kernel has no btrfs";
    }

    /// <summary>Returns the program's output.</summary>
    public static Task<string> RunAsync(string program, string[] arguments, CancellationToken cancellation) =>
        RunAsync(program, arguments, StallTimeout, cancellation);

    public static async Task<string> RunAsync(string program, string[] arguments, TimeSpan deadline, CancellationToken cancellation)
    {
        ProgramResult result = await ProgramRunner.RunAsync(CallOf(program, arguments, deadline), cancellation);
        return result.ExitCode == 0 ? result.Output : throw Failure(program, result.Error);
    }

    /// <summary>Leaves a failure to the caller.</summary>
    public static Task<ProgramResult> TryRunAsync(string program, string[] arguments, CancellationToken cancellation) =>
        ProgramRunner.RunAsync(CallOf(program, arguments, StallTimeout), cancellation);

    public static Task SendAsync(string[] arguments, Stream target, CancellationToken cancellation) => PipeAsync(
        ["-q", "send", .. arguments],
        (process, stall) => CopyAsync(process.StandardOutput.BaseStream, target, beforeWrite: null, stall),
        cancellation);

    /// <summary>The stream comes from another node, so the program cannot leave the mount.</summary>
    /// <param name="demandRoom">Is called before each write, and throws to end the transfer.</param>
    public static Task ReceiveAsync(string mount, Stream source, Action demandRoom, CancellationToken cancellation) => PipeAsync(
        ["-q", "receive", "-e", "--chroot", mount],
        (process, stall) => CopyAsync(source, process.StandardInput.BaseStream, demandRoom, stall),
        cancellation);

    private static async Task PipeAsync(
        string[] arguments, Func<Process, CancellationTokenSource, Task> copy, CancellationToken cancellation)
    {
        using Process process = Start(arguments);
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<string> errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
        string? breach = null;
        try
        {
            await copy(process, stall);
            await process.StandardInput.BaseStream.DisposeAsync();
            await process.WaitForExitAsync(stall.Token);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            breach = failure is IOException ? failure.Message : "the transfer has stalled";
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync(CancellationToken.None);
        }
        string said = await errors;
        cancellation.ThrowIfCancellationRequested();
        if (breach is null && process.ExitCode == 0) return;
        throw Failure("btrfs", said.Contains("ERROR", StringComparison.Ordinal) ? said : breach ?? said);
    }

    private static async Task CopyAsync(Stream from, Stream to, Action? beforeWrite, CancellationTokenSource stall)
    {
        byte[] buffer = new byte[64 << 10];
        while (true)
        {
            stall.CancelAfter(StallTimeout);
            int count = await from.ReadAsync(buffer, stall.Token);
            if (count == 0) return;
            beforeWrite?.Invoke();
            await to.WriteAsync(buffer.AsMemory(0, count), stall.Token);
        }
    }

    private static Process Start(string[] arguments)
    {
        try
        {
            return ProgramRunner.StartOwned(CallOf("btrfs", arguments, LongDeadline).Start, endedBy: "the end of its stream, or a stall");
        }
        catch (Win32Exception refused)
        {
            throw Failure("btrfs", refused.Message);
        }
    }

    private static ProgramCall CallOf(string program, string[] arguments, TimeSpan deadline) =>
        new(Find(program) ?? program, arguments, deadline);

    private static string? Find(string program) =>
        VolumePrograms.UsualFolders.Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);

    private static bool KernelHasBtrfs() => SystemFile.EachLine("/proc/filesystems").Any(line => line.Trim() == "btrfs");

    private static VolumeException Failure(string program, string errors)
    {
        string[] lines = errors.Trim().Split('\n');
        string line = Array.Find(lines, one => one.StartsWith("ERROR", StringComparison.Ordinal)) ?? lines[0];
        return new VolumeException($"{program} failed: {line[Math.Max(0, line.Length - LongestMessage)..]}");
    }
}
