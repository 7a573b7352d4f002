using System.Threading.Channels;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Standby;

namespace Hive.Drone.Shell;

/// <summary>Runs the rounds of one <see cref="Replica"/> and its incoming transfers in turn. It delays only its partners.</summary>
/// <param name="find">Returns the worker of another volume, or null.</param>
internal sealed class ReplicaWorker(string name, ReplicaSite site, IReplicaStore store, Func<string, ReplicaWorker?> find)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(StandbyLimits.SnapshotEverySeconds);

    /// <summary>For the time in which pods wait.</summary>
    private static readonly TimeSpan ShortPeriod = TimeSpan.FromMilliseconds(500);

    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(1);
    private readonly ReplicaTurns _turns = new(site.Clock);
    private readonly Lock _gate = new();
    private volatile ReplicaRound? _lastRound;
    private int _vouchingOrders;

    public Replica Replica { get; } = new(store, site);

    /// <summary>The newest order. Null if the volume was removed.</summary>
    public ReplicaOrder? Order { get; private set; } = store.Order is { } stored ? stored with { IsRemembered = true } : null;

    public void Offer(ReplicaOrder offered)
    {
        Replica.NoteContact();
        lock (_gate)
        {
            ReplicaOrder? known = Order;
            Order = Newer(DoubtUntilRepeated(offered), known);
            if (Order == known) return;
            if (known is not null) InterruptOutdatedWork(known, Order!);
        }
        Wake();
    }

    /// <summary>Starts a round of the volume and its partners.</summary>
    public void Wake()
    {
        foreach (ReplicaWorker worker in FindGroup()) worker._wake.Writer.TryWrite(true);
    }

    public async Task RunAsync(CancellationToken cancellation)
    {
        await Task.Yield();
        try
        {
            await RunRoundsAsync(cancellation);
        }
        finally
        {
            _turns.InterruptReceiving();
            await _turns.TryRunAsync(_ => Replica.StopSideWorkAsync(), isReceiving: false, CancellationToken.None);
        }
    }

    private async Task RunRoundsAsync(CancellationToken cancellation)
    {
        while (true)
        {
            long began = site.Clock.GetTimestamp();
            ReplicaWorker[] group = FindGroup();
            bool leadsGroup = group[0] == this;
            if (leadsGroup) await WithRoundAsync(group, RunRoundAsync, cancellation);

            TimeSpan pause = PauseOf(group, site.Clock.GetElapsedTime(began));
            using ITimer alarm = site.Clock.CreateTimer(_ => _wake.Writer.TryWrite(true), null, pause, Timeout.InfiniteTimeSpan);
            await _wake.Reader.ReadAsync(cancellation);
        }
    }

    /// <summary>Returns a snapshot with all writes from before this call. Returns null if this node can take none.</summary>
    public async Task<SnapshotId?> TrySnapshotAsync(CancellationToken cancellation)
    {
        ReplicaRound? last = FindGroup()[0]._lastRound;
        SnapshotId? snapshot = last is null ? null : await last.TrySnapshotDuringTransferAsync(Replica, cancellation);
        if (snapshot is not null) return snapshot;

        async Task TakeAsync(ReplicaRound round, CancellationToken stop)
        {
            Replica[] saved = await round.SnapshotAsync(stop);
            if (saved.Contains(Replica)) snapshot = Replica.Report!.Snapshots[^1];
        }

        await WithRoundAsync(FindGroup(), TakeAsync, cancellation);
        return snapshot;
    }

    /// <summary>Ends a former transfer, whose sender may have lost its power or its network.</summary>
    public async Task ReceiveAsync(SnapshotId snapshot, long? label, Stream source, CancellationToken cancellation)
    {
        _turns.InterruptReceiving();
        Task TakeAsync(CancellationToken stop) => Replica.ReceiveAsync(snapshot, label, source, stop);
        bool isDone = await _turns.TryRunAsync(TakeAsync, isReceiving: true, cancellation);
        Wake();
        if (!isDone) throw new VolumeException("a newer transfer or record has ended this transfer");
    }

    public Task RemoveAsync()
    {
        lock (_gate) Order = null;
        _turns.Interrupt();
        return _turns.TryRunAsync(_ => Replica.RemoveAsync(), isReceiving: false, CancellationToken.None);
    }

    /// <summary>
    /// A former standby removes its image only after several orders in a row have vouched for the new copy.
    /// A single order may be late, and one from before the end of a pod is old when the node can follow it.
    /// </summary>
    private ReplicaOrder DoubtUntilRepeated(ReplicaOrder offered)
    {
        const int Needed = 3;
        bool isRetired = offered.Record.Retired.Contains(site.Node);
        bool vouches = isRetired && !offered.IsCopyInDoubt && Replica.Report is { IsHeld: false };
        _vouchingOrders = vouches ? Math.Min(_vouchingOrders + 1, Needed) : 0;
        return isRetired && _vouchingOrders < Needed ? offered with { IsCopyInDoubt = true } : offered;
    }

    /// <summary>The size and the addresses may change without a new record.</summary>
    private static ReplicaOrder? Newer(ReplicaOrder offered, ReplicaOrder? known)
    {
        if (ReplicaPlanner.Supersedes(offered.Record, known?.Record)) return offered;
        bool isSameRecord = !offered.Record.IsUnconfirmed && offered.Record.Serial == known?.Record.Serial;
        return isSameRecord ? offered with { Record = known!.Record } : known;
    }

    private static TimeSpan PauseOf(ReplicaWorker[] group, TimeSpan spent)
    {
        if (group is [var only] && only.OnlyRemembersVolume()) return Timeout.InfiniteTimeSpan;
        TimeSpan left = Period - spent;
        return left < ShortPeriod || group.Any(worker => worker.DoPodsWait()) ? ShortPeriod : left;
    }

    /// <summary>Takes the turns in the order of the names, so that two groups cannot wait for each other.</summary>
    private static Task InTurnsAsync(ReplicaWorker[] group, Func<CancellationToken, Task> work, CancellationToken cancellation) =>
        group is [var first, .. var others]
            ? first._turns.TryRunAsync(stop => InTurnsAsync(others, work, stop), isReceiving: false, cancellation)
            : work(cancellation);

    private Task RunRoundAsync(ReplicaRound round, CancellationToken cancellation)
    {
        _lastRound = round;
        return round.RunAsync(cancellation);
    }

    private Task WithRoundAsync(ReplicaWorker[] group, Func<ReplicaRound, CancellationToken, Task> use, CancellationToken cancellation)
    {
        Task UseAsync(CancellationToken stop)
        {
            List<(Replica, ReplicaOrder)> members = [];
            foreach (ReplicaWorker worker in group)
            {
                if (worker.Order is { } order) members.Add((worker.Replica, order));
            }
            return members.Count > 0 ? use(new ReplicaRound(members, site), stop) : Task.CompletedTask;
        }

        return InTurnsAsync(group, UseAsync, cancellation);
    }

    /// <summary>This worker and the partners whose orders name the same group. The first one runs the rounds of all.</summary>
    private ReplicaWorker[] FindGroup()
    {
        string[] names = GroupNames();
        bool Agrees(ReplicaWorker worker) => worker == this || worker.GroupNames().SequenceEqual(names);
        return [.. names.Select(find).OfType<ReplicaWorker>().Where(Agrees)];
    }

    private string[] GroupNames() => [.. (Order?.Record.Partners ?? []).Union([name]).Order(StringComparer.Ordinal)];

    private void InterruptOutdatedWork(ReplicaOrder known, ReplicaOrder order)
    {
        bool isNewEpoch = order.Record.Epoch != known.Record.Epoch;
        bool isSending = known.Peer is not null && Replica.Report is { IsServing: true };

        // A transfer to the standby may hang, and the candidate's first one begins with a round.
        bool hasNewCandidate = order.CandidatePeer is not null && order.CandidatePeer != known.CandidatePeer;
        if (isNewEpoch || (isSending && (order.Peer != known.Peer || hasNewCandidate))) _turns.Interrupt();
        if (!order.Record.SendsTo(site.Node)) _turns.InterruptReceiving();
    }

    private bool DoPodsWait()
    {
        if (Order?.Record.Change is null) return false;

        // A failing step is not repeated faster, but the leader must learn soon that the pods have stopped.
        return Replica.Report is { Problem: null } or { IsHeld: true };
    }

    private bool OnlyRemembersVolume()
    {
        if (Order?.Record is not { } record) return true;
        bool isPrimary = record.Primary == site.Node && !record.IsEnded;

        // After a restore, the leader waits until no other node than the primary reports a pod.
        bool isAwaited = record.Primary != site.Node && Replica.Report is { IsHeld: true };
        return !isPrimary && !isAwaited && Replica.Report is { HasImage: false, IsBroken: false, Problem: null };
    }
}
