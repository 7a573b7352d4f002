using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Hive.Hosting;

/// <summary>
/// Decides when a queen or drone must stop: at SIGTERM or Ctrl-C. If another hive process
/// supervises it, also when that process has ended, which closes this process's standard input. A
/// supervised process ignores Ctrl-C, because its supervisor stops all of its children in order.
/// </summary>
internal sealed class Lifetime : IDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly List<PosixSignalRegistration> _signals = [];
    private readonly CancellationTokenRegistration _outer;

    private Lifetime(CancellationToken outer)
    {
        _signals.Add(PosixSignalRegistration.Create(PosixSignal.SIGTERM, Handle));
        _signals.Add(PosixSignalRegistration.Create(PosixSignal.SIGINT, Supervised ? Ignore : Handle));
        _outer = outer.Register(StopNow);
    }

    /// <summary>True if another hive process has started and supervises this one.</summary>
    public static bool Supervised => Environment.GetEnvironmentVariable("HIVE_SUPERVISED") == "1";

    public CancellationToken Stop => _stop.Token;

    /// <summary>
    /// Runs a service until it must stop. If the request comes during the start, the result is also
    /// 0, because stopping was requested.
    /// </summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(Func<Lifetime, Task<int>> serve, CancellationToken outer)
    {
        using Lifetime lifetime = Begin(outer);
        try
        {
            return await serve(lifetime);
        }
        catch (OperationCanceledException) when (lifetime.Stop.IsCancellationRequested)
        {
            return 0;
        }
    }

    private static Lifetime Begin(CancellationToken outer)
    {
        var lifetime = new Lifetime(outer);
        if (Supervised) new Thread(lifetime.WatchSupervisor) { IsBackground = true, Name = "supervisor watch" }.Start();
        return lifetime;
    }

    /// <summary>Completes when it is time to stop.</summary>
    public async Task WaitAsync()
    {
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration registration = Stop.Register(stopped.SetResult);
        await stopped.Task;
    }

    public void Dispose()
    {
        foreach (PosixSignalRegistration signal in _signals) signal.Dispose();
        _outer.Dispose();
        _stop.Dispose();
    }

    private void Handle(PosixSignalContext signal)
    {
        signal.Cancel = true;
        StopNow();
    }

    /// <summary>
    /// The command line handles the same signals. So it may have cancelled <see cref="_outer"/>,
    /// and everything may have ended, before this handler runs.
    /// </summary>
    private void StopNow()
    {
        try
        {
            _stop.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The process has already stopped.
        }
    }

    private static void Ignore(PosixSignalContext signal) => signal.Cancel = true;

    /// <summary>Uses its own thread, because reading standard input cannot be cancelled.</summary>
    private void WatchSupervisor()
    {
        using var input = new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read, bufferSize: 0);
        byte[] buffer = new byte[64];
        try
        {
            while (input.Read(buffer) > 0)
            {
            }
        }
        catch (IOException)
        {
            // A broken pipe also means that the supervisor has ended.
        }
        StopNow();
    }
}
