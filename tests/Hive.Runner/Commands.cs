using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Hive.Runner;

/// <summary>How a command ended.</summary>
/// <param name="Processor">The processor time of the command and of all children that it has collected.</param>
internal sealed record Ended(int ExitCode, TimeSpan Took, TimeSpan Processor, string Log)
{
    public string LastLines(int count) => string.Join('\n', File.ReadLines(Log).TakeLast(count));
}

/// <summary>Runs commands with a log each. They all end when the runner is interrupted.</summary>
internal sealed class Commands : IDisposable
{
    /// <summary>
    /// A background job of a script ignores SIGINT, and so would the programs that tests stop with it.
    /// The shell survives a SIGTERM to the whole group, so that the runner still finds and kills its children.
    /// The standard output gets only the times.
    /// </summary>
    private const string Script = """
        trap : TERM; log=$1; shift; TIMEFORMAT='%0U %0S'
        { time env --default-signal=INT,QUIT "$@" >"$log" 2>&1 </dev/null; } 2>&1
        """;

    private static readonly PosixSignal[] Interruptions = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP];
    private static readonly Stopwatch Clock = Stopwatch.StartNew();

    private readonly HashSet<Process> _running = [];
    private readonly PosixSignalRegistration[] _signals;

    public Commands() => _signals = [.. Interruptions.Select(signal => PosixSignalRegistration.Create(signal, _ => KillAll()))];

    /// <summary>The time since the runner began.</summary>
    public static TimeSpan Elapsed => Clock.Elapsed;

    public static void Say(string text) => Console.WriteLine($"== {Report.Minutes(Elapsed),5} {text}");

    public static bool IsOnPath(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':').Any(folder => File.Exists(Path.Combine(folder, program)));

    /// <param name="words">The command. It may begin with options of <c>env</c>, and then <c>NAME=VALUE</c>.</param>
    public async Task<Ended> RunAsync(string log, IEnumerable<string> words)
    {
        long began = Stopwatch.GetTimestamp();
        using Process process = Process.Start(new ProcessStartInfo("bash", ["-c", Script, "bash", log, .. words])
        {
            RedirectStandardOutput = true,
        })!;
        lock (_running) _running.Add(process);
        string times = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        lock (_running) _running.Remove(process);
        int seconds = times.TrimEnd().Split('\n')[^1].Split(' ')
            .Sum(part => int.TryParse(part, CultureInfo.InvariantCulture, out int number) ? number : 0);
        return new Ended(process.ExitCode, Stopwatch.GetElapsedTime(began), TimeSpan.FromSeconds(seconds), log);
    }

    public void Dispose()
    {
        foreach (PosixSignalRegistration signal in _signals) signal.Dispose();
    }

    /// <summary>The runner ends after this. It keeps the lock, so that a killed command is neither reported nor followed by another.</summary>
    private void KillAll()
    {
        Monitor.Enter(_running);
        foreach (Process process in _running) process.Kill(entireProcessTree: true);
    }
}
