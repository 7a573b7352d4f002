using System.Collections.Concurrent;
using Hive.Platform.Loops;

namespace Hive.Tests.Loops;

/// <summary>A supervisor in which each loop throws once, and then hangs until it is released.</summary>
internal sealed class FaultyLoops
{
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<string, bool> _thrown = [];

    public FaultyLoops(TimeProvider clock) => Supervisor = new LoopSupervisor(clock) { Log = Log.Enqueue, InjectFault = InjectAsync };

    public LoopSupervisor Supervisor { get; }

    public ConcurrentQueue<LoopEvent> Log { get; } = [];

    /// <summary>The loops that have reached their hang, with the token of that run.</summary>
    public ConcurrentDictionary<string, (BackgroundLoop Loop, CancellationToken Cancellation)> Hung { get; } = [];

    /// <summary>Selects loops that throw in every step.</summary>
    public Func<BackgroundLoop, bool> IsBroken { get; set; } = _ => false;

    public IEnumerable<string> NotYetHung => Supervisor.Report().Select(loop => loop.Name).Except(Hung.Keys);

    public IEnumerable<string> NotCancelled =>
        Hung.Values.Where(one => !one.Loop.EndsProcess && !one.Cancellation.IsCancellationRequested).Select(one => one.Loop.Name);

    public IEnumerable<LoopReport> Failing => Supervisor.Report().Where(loop => loop.FailingSeconds is not null);

    public void Release() => _released.TrySetResult();

    private Task InjectAsync(BackgroundLoop loop, CancellationToken cancellation)
    {
        if (IsBroken(loop)) throw new InvalidOperationException("planted");
        if (_released.Task.IsCompleted) return Task.CompletedTask;
        if (!loop.EndsProcess && _thrown.TryAdd(loop.Name, true)) throw new InvalidOperationException("planted");
        Hung[loop.Name] = (loop, cancellation);
        return _released.Task;
    }
}
