using System.Diagnostics;
using System.Runtime.InteropServices;
using Hive.Configuration;
using Hive.Platform;
using Hive.Platform.Programs;

namespace Hive.Local;

/// <summary>
/// A queen or drone that this command has started. Its log goes to a file. Its output (a drone's
/// tasks) is printed after its name. If this process ends, the child's standard input closes, and
/// the child stops by itself.
/// </summary>
internal sealed class ChildProcess : IAsyncDisposable
{
    /// <summary>Time-out for stopping a child. After it, the child is killed.</summary>
    public static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(20);

    private const int SigTerm = 15;

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly Process _process;
    private readonly Task _pumps;

    private ChildProcess(string name, Process process, string logFile)
    {
        Name = name;
        LogFile = logFile;
        _process = process;
        _pumps = Task.WhenAll(CopyLogAsync(process.StandardError, logFile), EchoAsync(name, process.StandardOutput));
    }

    public string Name { get; }
    public string LogFile { get; }
    public bool HasExited => _process.HasExited;
    public int ExitCode => _process.ExitCode;

    /// <summary>Time since its start.</summary>
    public TimeSpan Age => Stopwatch.GetElapsedTime(_startedAt);

    /// <summary>Starts this program again with other arguments.</summary>
    public static ChildProcess Start(string name, string logFile, IEnumerable<string> arguments)
    {
        ProcessStartInfo start = HiveProgram.Again(arguments);
        (start.RedirectStandardInput, start.RedirectStandardOutput, start.RedirectStandardError) = (true, true, true);
        start.Environment["HIVE_SUPERVISED"] = "1";
        Directory.CreateDirectory(Path.GetDirectoryName(logFile) ?? ".");
        Process process = ProgramRunner.StartOwned(start, endedBy: "the end of the local cluster");
        return new ChildProcess(name, process, logFile);
    }

    /// <summary>
    /// Sends SIGKILL, which has the same effect as a power failure or the out-of-memory killer.
    /// </summary>
    public void Kill() => _process.Kill();

    public Task WaitForExitAsync(CancellationToken cancellation) => _process.WaitForExitAsync(cancellation);

    /// <summary>Sends SIGTERM, then SIGKILL after the time-out.</summary>
    public async Task StopAsync()
    {
        if (!_process.HasExited)
        {
            if (SendSignal(_process.Id, SigTerm) != 0 && !_process.HasExited) _process.Kill();
            using var limit = new CancellationTokenSource(StopTimeout);
            try
            {
                await _process.WaitForExitAsync(limit.Token);
            }
            catch (OperationCanceledException)
            {
                await Console.Error.WriteLineAsync(
                    $"{Name} did not stop within {StopTimeout.TotalSeconds:0} s and was killed; its log: {LogFile}");
                _process.Kill();
                await _process.WaitForExitAsync(CancellationToken.None);
            }
        }
        await _pumps;
    }

    /// <summary>The last lines of its log, for an error message.</summary>
    public string LogTail(int lines)
    {
        string[] all = File.Exists(LogFile) ? SystemFile.ReadLines(LogFile) : [];
        return string.Join('\n', all.TakeLast(lines).Select(l => "    " + l));
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _process.Dispose();
    }

    private static async Task CopyLogAsync(StreamReader from, string logFile)
    {
        await using var file = new StreamWriter(logFile, append: true) { AutoFlush = true };
        while (await from.ReadLineAsync() is { } line) await file.WriteLineAsync(line);
    }

    private static async Task EchoAsync(string name, StreamReader from)
    {
        while (await from.ReadLineAsync() is { } line) Console.WriteLine($"{name} | {line}");
    }

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int SendSignal(int processId, int signal);
}
