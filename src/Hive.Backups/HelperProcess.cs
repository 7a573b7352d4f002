using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using Hive.Platform;
using Hive.Platform.Programs;

namespace Hive.Backups;

/// <summary>A program that does a step of a backup. It ends with its owner's <see cref="DisposeAsync"/>.</summary>
internal sealed class HelperProcess : IAsyncDisposable
{
    private const int SigInt = 2, KeptLines = 4, LongestLine = 300;

    private readonly Process _process;
    private readonly Queue<string> _lastLines = new();
    private readonly Task _errors;

    /// <param name="hear">Gets each line of standard error, and returns whether <see cref="Errors"/> keeps it.</param>
    /// <exception cref="BackupException">The program cannot be started.</exception>
    public HelperProcess(ProcessStartInfo start, Func<string, bool>? hear = null)
    {
        (start.RedirectStandardInput, start.RedirectStandardOutput, start.RedirectStandardError) = (true, true, true);
        start.Environment.Remove("NOTIFY_SOCKET");
        try
        {
            _process = ProgramRunner.StartOwned(start, endedBy: "its owner, because a large backup may take days");
        }
        catch (Win32Exception refused)
        {
            throw new BackupException(refused.Message);
        }
        _errors = KeepErrorsAsync(hear);
        OfferToKiller();
    }

    public Stream Input => _process.StandardInput.BaseStream;

    public Stream Output => _process.StandardOutput.BaseStream;

    /// <summary>The last lines of its standard error, in one line.</summary>
    public string Errors
    {
        get
        {
            lock (_lastLines) return string.Join(' ', _lastLines);
        }
    }

    public Task<string> ReadOutputAsync(CancellationToken cancellation) => _process.StandardOutput.ReadToEndAsync(cancellation);

    /// <summary>Returns the exit code.</summary>
    public async Task<int> WaitAsync(CancellationToken cancellation)
    {
        await _process.WaitForExitAsync(cancellation);
        // A child of the program, such as ssh, may keep the pipe open.
        await _errors.WaitAsync(BackupLimits.CleanUp, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _process.ExitCode;
    }

    /// <summary>The exit code. Null if the program still runs after the time.</summary>
    public async Task<int?> WaitAsync(TimeSpan time)
    {
        using var limit = new CancellationTokenSource(time);
        try
        {
            return await WaitAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Interrupts first, so that restic removes its lock. Does not wait for a program that hangs in a dead mount.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited && HostCalls.Signal(_process.Id, SigInt) && await WaitAsync(BackupLimits.CleanUp) is null)
        {
            _process.Kill(entireProcessTree: true);
        }
        await Input.DisposeAsync();
        await Output.DisposeAsync();
        _process.Dispose();
    }

    private async Task KeepErrorsAsync(Func<string, bool>? hear)
    {
        using StreamReader errors = _process.StandardError;
        while (await errors.ReadLineAsync() is { } line)
        {
            // Go prints a trace below some errors, in lines that are indented or are the name of a function.
            if (line.StartsWith('\t') || !line.Trim().Contains(' ', StringComparison.Ordinal)) continue;
            if (hear?.Invoke(line) == false) continue;
            lock (_lastLines)
            {
                _lastLines.Enqueue(TerminalText.Escape(line[..Math.Min(line.Length, LongestLine)].Trim()));
                if (_lastLines.Count > KeptLines) _lastLines.Dequeue();
            }
        }
    }

    /// <summary>The program inherits the queen's protection from the out-of-memory killer, but must go first.</summary>
    private void OfferToKiller()
    {
        try
        {
            File.WriteAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{_process.Id}/oom_score_adj"), "1000");
        }
        catch (Exception ended) when (ended is IOException or UnauthorizedAccessException)
        {
            // The program has ended already.
        }
    }
}
