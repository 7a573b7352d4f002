using System.Collections.Concurrent;
using System.Diagnostics;

namespace Hive.TestKit;

/// <summary>A running program with all lines that it has printed. It is stopped when disposed.</summary>
public sealed class Running : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly Action<string>? _onLine;
    private readonly Task _pump;

    /// <param name="onLine">Called with each line, as soon as the program has printed it.</param>
    public Running(Process process, Action<string>? onLine = null)
    {
        Process = process;
        _onLine = onLine;
        _pump = Task.WhenAll(PumpAsync(process.StandardOutput), PumpAsync(process.StandardError));
    }

    public Process Process { get; }

    public IReadOnlyCollection<string> Lines => _lines;

    public async Task WriteAsync(string text)
    {
        await Process.StandardInput.WriteAsync(text);
        await Process.StandardInput.FlushAsync();
    }

    public Task UntilAsync(Func<IReadOnlyCollection<string>, bool> condition) =>
        Poll.UntilAsync(() => condition(_lines), () => $"the output is as awaited; so far:\n{string.Join('\n', _lines)}");

    /// <summary>Sends Ctrl-C, and waits until the program ends.</summary>
    public async Task InterruptAsync()
    {
        if (!Process.HasExited) Signals.Send(Process.Id, Signal.Interrupt);
        await EndAsync();
    }

    /// <summary>Waits until the program ends, and returns its exit code.</summary>
    public async Task<int> EndAsync()
    {
        using var timeout = new CancellationTokenSource(Tool.Timeout);
        await Process.WaitForExitAsync(timeout.Token);
        return Process.ExitCode;
    }

    /// <summary>Waits until the program ends and all its output is read.</summary>
    public async Task<string> AllTextAsync()
    {
        await _pump.WaitAsync(Tool.Timeout);
        return string.Join('\n', _lines);
    }

    public async ValueTask DisposeAsync()
    {
        if (!Process.HasExited) Process.Kill(entireProcessTree: true);
        await Process.WaitForExitAsync();
        await _pump;
        Process.Dispose();
    }

    private async Task PumpAsync(StreamReader from)
    {
        while (await from.ReadLineAsync() is { } line)
        {
            _lines.Enqueue(line);
            _onLine?.Invoke(line);
        }
    }
}
