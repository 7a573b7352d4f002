using System.Runtime.CompilerServices;

namespace Hive.Network.Sockets;

/// <summary>
/// Awaiting this moves a step of a TLS handshake to the thread pool, of which such steps get at most
/// half. A handshake costs as much as fifty requests, so on a loop it would hold up open connections.
/// </summary>
internal sealed class HandshakeTurn : INotifyCompletion
{
    private readonly TaskScheduler _threads = new ConcurrentExclusiveSchedulerPair(
        TaskScheduler.Default, Math.Max(1, Environment.ProcessorCount / 2), maxItemsPerTask: 1).ConcurrentScheduler;

    public static HandshakeTurn Next { get; } = new();

    /// <summary>Always false.</summary>
    public bool IsCompleted { get; }

    public HandshakeTurn GetAwaiter() => this;

    public HandshakeTurn GetResult() => this;

    public void OnCompleted(Action continuation) =>
        _ = Task.Factory.StartNew(continuation, CancellationToken.None, TaskCreationOptions.HideScheduler, _threads);
}
