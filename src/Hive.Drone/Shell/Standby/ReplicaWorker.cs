using System.Threading.Channels;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>Runs the rounds of one <see cref="Replica"/> and its incoming transfers in turn. A slow volume delays no other.</summary>
internal sealed class ReplicaWorker(Replica replica, ReplicaSite site)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(StandbyLimits.SnapshotEverySeconds);

    /// <summary>For the time in which pods wait.</summary>
    private static readonly TimeSpan ShortPeriod = TimeSpan.FromMilliseconds(500);

    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(1);
    private readonly Gates _turns = new();
    private readonly Lock _gate = new();

    /// <summary>Cancels the work that runs.</summary>
    private Action? _interrupt;
    private bool _isReceiving;

    public Replica Replica => replica;

    /// <summary>The newest order. Null if the volume was removed.</summary>
    public ReplicaOrder? Order { get; private set; } = replica.Stored;

    public void Offer(ReplicaOrder order)
    {
        lock (_gate)
        {
            ReplicaOrder? known = Order;
            bool isSame = !order.Record.IsUnconfirmed && order.Record.Serial == known?.Record.Serial;
            if (isSame) order = order with { Record = known!.Record };
            else if (!ReplicaPlanner.Supersedes(order.Record, known?.Record)) return;
            if (order == known) return;

            Order = order;
            bool hasLostPeer = known?.Peer is not null && order.Peer != known.Peer && replica.Report is { IsServing: true };
            bool isRetired = _isReceiving && order.Record.Standby != site.Node;
            if (order.Record.Epoch != known?.Record.Epoch || hasLostPeer || isRetired) _interrupt?.Invoke();
        }
        Wake();
    }

    public void Wake() => _wake.Writer.TryWrite(true);

    public async Task RunAsync(CancellationToken cancellation)
    {
        while (true)
        {
            long began = site.Clock.GetTimestamp();
            await TryInTurnAsync(RunRoundAsync, isReceiving: false, cancellation);

            TimeSpan rest = Period - site.Clock.GetElapsedTime(began);
            bool podsWait = Order?.Record.Change is not null && replica.Report?.Problem is null;
            if (podsWait || rest < ShortPeriod) rest = ShortPeriod;
            if (IsAtRest()) rest = Timeout.InfiniteTimeSpan;
            using ITimer alarm = site.Clock.CreateTimer(_ => Wake(), null, rest, Timeout.InfiniteTimeSpan);
            await _wake.Reader.ReadAsync(cancellation);
        }
    }

    /// <summary>Ends a former transfer, whose sender may have lost its power or its network.</summary>
    public async Task ReceiveAsync(SnapshotId snapshot, Stream source, CancellationToken cancellation)
    {
        lock (_gate)
        {
            if (_isReceiving) _interrupt?.Invoke();
        }
        bool isDone = await TryInTurnAsync(stop => replica.ReceiveAsync(snapshot, source, stop), isReceiving: true, cancellation);
        Wake();
        if (!isDone) throw new VolumeException("a newer transfer or record has ended this transfer");
    }

    public Task RemoveAsync()
    {
        lock (_gate)
        {
            Order = null;
            _interrupt?.Invoke();
        }
        return _turns.RunAsync("", () => LongWork.RunAsync(replica.Remove));
    }

    /// <summary>True if the node only remembers the volume.</summary>
    private bool IsAtRest() => Order?.Record is not { } record
        || ((record.IsEnded || record.Primary != site.Node) && replica.Report is { HasImage: false, IsBroken: false, Problem: null });

    private Task RunRoundAsync(CancellationToken cancellation) =>
        Order is { } order ? replica.RunRoundAsync(order, cancellation) : Task.CompletedTask;

    /// <summary>Returns false if the work was interrupted.</summary>
    private async Task<bool> TryInTurnAsync(Func<CancellationToken, Task> work, bool isReceiving, CancellationToken cancellation)
    {
        try
        {
            await _turns.RunAsync("", () => RunInterruptiblyAsync(work, isReceiving, cancellation));
            return true;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task RunInterruptiblyAsync(Func<CancellationToken, Task> work, bool isReceiving, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        lock (_gate)
        {
            // A timer cancels, so that the work does not go on under the lock.
            _interrupt = () => stop.CancelAfter(TimeSpan.Zero);
            _isReceiving = isReceiving;
        }
        try
        {
            await work(stop.Token);
        }
        finally
        {
            lock (_gate) _interrupt = null;
        }
    }
}
