using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Hive.Jepsen.Members;

/// <summary>
/// One process of the system under test. It can be started, killed, paused and continued any number
/// of times, and its output is kept in a file. Several independent faults can stop it at the same
/// time. It starts again after the last of them has called <see cref="LetGo"/>.
/// </summary>
/// <param name="command">Its command line in its network namespace.</param>
/// <param name="isKeptUp">The process is not under test itself. If it ends, it is restarted, as by
/// a service manager, and this does not count as a crash.</param>
internal sealed class Hosted(string name, string logs, (string Program, string[] Arguments) command, bool isKeptUp = false)
{
    /// <summary>Pause before a restart: the default of a service manager.</summary>
    private static readonly TimeSpan RestartPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Time-out for the process to end after SIGTERM.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(15);

    private readonly Lock _gate = new();
    private readonly List<Task> _pumps = [];
    private readonly List<Life> _lives = [];
    private readonly List<string> _crashes = [];
    private string _name = name;
    private (string Program, string[] Arguments) _command = command;
    private int _holds;

    /// <summary>
    /// The newest process whose end has not been handled. It may have ended in the meantime.
    /// </summary>
    private Life? _life;

    public string Name => _name;

    public string Log => Path.Combine(logs, _name + ".log");

    public bool IsRunning
    {
        get
        {
            lock (_gate) return _life is { HasExited: false };
        }
    }

    /// <summary>True if it ended unexpectedly.</summary>
    public bool HasEnded
    {
        get
        {
            lock (_gate) return HasCrashed(_life);
        }
    }

    public void Start()
    {
        lock (_gate)
        {
            var life = new Life(Tool.Start(_command.Program, _command.Arguments));
            _life = life;
            _lives.Add(life);
            _pumps.Add(PumpAsync(life.Process.StandardOutput, $"{_name}.out", life));
            _pumps.Add(PumpAsync(life.Process.StandardError, $"{_name}.log", life));
            if (isKeptUp) _pumps.Add(KeepUpAsync(life));
        }
    }

    /// <summary>Sends SIGKILL. The process is not started again until every caller has released it.</summary>
    public async Task HoldDownAsync()
    {
        Hold();
        await KillAsync();
    }

    /// <summary>Sends SIGTERM. Otherwise like <see cref="HoldDownAsync"/>.</summary>
    public async Task HoldDownGentlyAsync()
    {
        Hold();
        if (LetEnd() is { HasExited: false } life)
        {
            await life.SignalAsync("-TERM");
            await life.UntilExitAsync(StopTimeout);
        }
        await KillAsync();
    }

    /// <summary>Keeps the process from being started again, but does not stop it.</summary>
    public void Hold()
    {
        lock (_gate) _holds++;
    }

    /// <summary>Uses another name and command line from the next start on.</summary>
    public void Become(string other, (string Program, string[] Arguments) otherCommand)
    {
        lock (_gate) (_name, _command) = (other, otherCommand);
    }

    /// <summary>Waits for the process to end by itself with exit code 0. Kills it if it does not.</summary>
    /// <returns>True if it ended by itself.</returns>
    public async Task<bool> EndsByItselfAsync()
    {
        bool ended = LetEnd() is not { } life || await life.UntilExitAsync(StopTimeout);
        await KillAsync();
        return ended;
    }

    /// <summary>
    /// Allows the running process to end by itself. Call <see cref="EndsByItselfAsync"/>
    /// afterwards.
    /// </summary>
    /// <returns>That process. Null if none is running.</returns>
    public Life? LetEnd()
    {
        lock (_gate)
        {
            if (_life is { } life) life.MayEnd = true;
            return _life;
        }
    }

    /// <summary>Starts the process again if no other fault keeps it stopped.</summary>
    public void LetGo()
    {
        lock (_gate)
        {
            if (--_holds == 0 && _life is null) Start();
        }
    }

    /// <summary>Sends SIGSTOP.</summary>
    /// <returns>A function that continues this process, but not a later one.</returns>
    public async Task<Func<Task>> PauseAsync()
    {
        Life? life;
        lock (_gate) life = _life;
        if (life is not { HasExited: false }) return () => Task.CompletedTask;
        await life.SignalAsync("-STOP");
        return () => life.HasExited ? Task.CompletedTask : life.SignalAsync("-CONT");
    }

    /// <summary>All unexpected ends, with the place of the log.</summary>
    public IReadOnlyList<string> Crashes()
    {
        lock (_gate) return HasCrashed(_life) ? [.. _crashes, Told(_life)] : [.. _crashes];
    }

    /// <summary>Ends the process for ever. All of its output is then in its files.</summary>
    public async Task EndAsync()
    {
        Hold();
        await KillAsync();
        await Task.WhenAll(_pumps);
        foreach (Life life in _lives) life.Process.Dispose();
    }

    /// <summary>
    /// When this returns, the process has ended, even if another caller ends it at the same time.
    /// </summary>
    private async Task KillAsync()
    {
        Life[] all;
        lock (_gate)
        {
            if (HasCrashed(_life)) _crashes.Add(Told(_life));
            if (_life is { HasExited: false } running) running.Process.Kill();
            _life = null;
            all = [.. _lives];
        }
        foreach (Life life in all) await life.Process.WaitForExitAsync();
    }

    private bool HasCrashed([NotNullWhen(true)] Life? life) => life is { HasCrashed: true } && !isKeptUp;

    private string Told(Life life) => $"{_name} ended by itself with exit code {life.Process.ExitCode}; its log: {Log}";

    /// <summary>Restarts the process after it has ended, unless another caller has handled its end.</summary>
    private async Task KeepUpAsync(Life life)
    {
        await life.Process.WaitForExitAsync();
        await Task.Delay(RestartPause);
        lock (_gate)
        {
            if (_life != life) return;
            _life = null;
            if (_holds == 0) Start();
        }
    }

    private async Task PumpAsync(StreamReader from, string file, Life life)
    {
        await using var to = new StreamWriter(new FileStream(Path.Combine(logs, file), FileMode.Append, FileAccess.Write,
            FileShare.ReadWrite))
        { AutoFlush = true };
        while (await from.ReadLineAsync() is { } line)
        {
            life.Spoke = true;
            await to.WriteLineAsync(line);
        }
    }

    /// <summary>One process, from its start to its end.</summary>
    internal sealed class Life(Process process)
    {
        /// <summary>Exit code 128 + SIGTERM: the process did not handle the signal.</summary>
        private const int Terminated = 143;

        public Process Process => process;

        /// <summary>True once it has printed a line.</summary>
        public volatile bool Spoke;

        /// <summary>True if it was told to stop or has another reason to end.</summary>
        public volatile bool MayEnd;

        public bool HasExited => process.HasExited;

        /// <summary>
        /// True if it ended unexpectedly. Before its first output, a process may not handle signals
        /// yet. The system then ends it, which does not count as a crash.
        /// </summary>
        public bool HasCrashed => process.HasExited && !(MayEnd && (process.ExitCode == 0 || (process.ExitCode == Terminated && !Spoke)));

        public Task SignalAsync(string signal) => Tool.TryAsync("kill", signal, process.Id.ToString(CultureInfo.InvariantCulture));

        /// <returns>True if it ended in time.</returns>
        public async Task<bool> UntilExitAsync(TimeSpan timeout)
        {
            using var limit = new CancellationTokenSource(timeout);
            await process.WaitForExitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return process.HasExited;
        }
    }
}
