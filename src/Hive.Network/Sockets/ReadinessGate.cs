using System.Threading.Tasks.Sources;

namespace Hive.Network.Sockets;

/// <summary>Open while a call on a socket may succeed. It has at most one waiter, and waiting allocates nothing.</summary>
internal sealed class ReadinessGate : IValueTaskSource
{
    private const int Closed = 0, Opened = 1, Awaited = 2;
    private ManualResetValueTaskSourceCore<bool> _waiter;
    private int _state;

    public bool IsOpen => Volatile.Read(ref _state) == Opened;

    /// <summary>Call this before the call on the socket, so that an event during that call is not lost.</summary>
    public void Close() => Interlocked.Exchange(ref _state, Closed);

    /// <param name="isLoop">True lets the waiter go on in this thread. Other callers may hold locks.</param>
    public void Open(bool isLoop = false)
    {
        if (Interlocked.Exchange(ref _state, Opened) != Awaited) return;
        _waiter.RunContinuationsAsynchronously = !isLoop;
        _waiter.SetResult(true);
    }

    /// <summary>A cancellation opens the gate, and the waiter then looks at its token.</summary>
    public CancellationTokenRegistration OpenOn(CancellationToken cancellation) =>
        cancellation.UnsafeRegister(static gate => ((ReadinessGate)gate!).Open(), this);

    public ValueTask WaitAsync()
    {
        _waiter.Reset();
        return Interlocked.CompareExchange(ref _state, Awaited, Closed) == Closed ? new ValueTask(this, _waiter.Version) : default;
    }

    void IValueTaskSource.GetResult(short token) => _waiter.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _waiter.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _waiter.OnCompleted(continuation, state, token, flags);
}
