using System.Buffers;
using System.Collections.Immutable;
using Hive.Queen;
using Hive.Store;

namespace Hive.Api.Tests.Hosting;

/// <summary>
/// A single queen with the real store. Proposals are encoded and applied at once, without a log.
/// An entry takes one tick of log time, so a lease ends only when the test calls <see cref="Advance"/>.
/// </summary>
public sealed class LocalQueen : IQueen
{
    private readonly Lock _gate = new();
    private CancellationTokenSource _leading = new();
    private TimeSpan _moved;
    private ulong _index;

    public LocalQueen() => Apply(ReadOnlyMemory<byte>.Empty);

    public static readonly Term Term = new(3);

    /// <summary>The term of the next entries. A later one than <see cref="Term"/> means that this queen has missed an election.</summary>
    public Term TermOfLog { get; set; } = Term;

    /// <summary>The term in this queen's status.</summary>
    public Term KnownTerm { get; set; } = Term;

    public StallAlarm Alarm { get; } = new();

    public bool IsBehindLastRun { get; set; }

    public KeyValueStore Store { get; } = new();

    /// <summary>If set, proposals and reads return this code and are not executed.</summary>
    public QueenCode? Fault { get; set; }

    /// <summary>
    /// The number of next proposals that are applied although they return LeaderChanged, as if
    /// their answer was lost.
    /// </summary>
    public int LoseAnswers { get; set; }

    /// <summary>
    /// If true, proposals are applied, but their callers get no answer until they are cancelled.
    /// </summary>
    public bool WithholdAnswers { get; set; }

    /// <summary>
    /// If false, <see cref="StartupWrites"/> are refused. In a slow test they would move the revision,
    /// appear in lists, and use up <see cref="Overtaking"/> or <see cref="LoseAnswers"/>.
    /// </summary>
    public bool AcceptsStartupWrites { get; set; }

    /// <summary>The time between a proposal and its effect, as if a log were written.</summary>
    public TimeSpan Latency { get; set; }

    /// <summary>Runs once between the decision about the next write and its commit.</summary>
    public Func<Task>? Overtaking { get; set; }

    /// <summary>If it is exhausted, only essential commands may make the state larger.</summary>
    public StoreSpace Space { get; set; }

    /// <summary>The lowest level of the cluster's members.</summary>
    public FormatLevel Level { get; set; } = FormatTable.Newest;

    public QueenStatus Status => new(
        new MemberId(1), new ClusterId(7), Fault is QueenCode.NoLeader ? MemberId.None : new MemberId(1), KnownTerm, new LogIndex(_index),
        new LogIndex(_index), Store.Revision,
        false, 0, [new QueenMember(new MemberId(1), "q1", [], [], false)], [])
    { Space = Space, Level = Level, ReachedLevel = Level, Epoch = Epoch };

    public Histories.ClusterEpoch Epoch { get; set; }

    public Stamp Now
    {
        get
        {
            lock (_gate) return new Stamp(new LogTime(_moved.Ticks + (long)_index), new WallTime(DateTime.UtcNow.Ticks));
        }
    }

    /// <summary>Moves the log time forward, and expires leases.</summary>
    public void Advance(TimeSpan span)
    {
        lock (_gate) _moved += span;
        Apply(Encode(new TickCommand()));
    }

    public ValueTask<ProposalResult> ProposeAsync(Command command, CancellationToken cancellation, bool isBrief = false)
    {
        if (!AcceptsStartupWrites && StartupWrites.Include(command)) return new(new ProposalResult(QueenCode.TooManyRequests, null));
        Func<Task>? overtaking = Overtaking;
        Overtaking = null;
        if (Latency > TimeSpan.Zero) overtaking ??= () => Task.Delay(Latency, cancellation);
        return overtaking is null ? ApplyAsync(command, cancellation) : AfterAsync(overtaking, command, cancellation);
    }

    private async ValueTask<ProposalResult> AfterAsync(Func<Task> first, Command command, CancellationToken cancellation)
    {
        await first();
        cancellation.ThrowIfCancellationRequested();
        return await ApplyAsync(command, cancellation);
    }

    private ValueTask<ProposalResult> ApplyAsync(Command command, CancellationToken cancellation)
    {
        if (Fault is { } fault) return new(new ProposalResult(fault, null));
        if (Space.Level == SpaceLevel.Exhausted && command is { Grows: true, IsEssential: false })
        {
            return new(new ProposalResult(QueenCode.Ok, new ApplyResult(default, Term, Store.Revision, StoreError.NoSpace, null)));
        }
        ApplyResult applied = Apply(Encode(command));
        if (WithholdAnswers) return WaitAsync(cancellation);
        if (LoseAnswers > 0)
        {
            LoseAnswers--;
            return new(new ProposalResult(QueenCode.LeaderChanged, null));
        }
        return new(new ProposalResult(QueenCode.Ok, applied));
    }

    public ValueTask<ReadResult> ReadAsync(CancellationToken cancellation, bool isBrief = false) =>
        new(Fault is { } fault ? new ReadResult(fault, null) : new ReadResult(QueenCode.Ok, Store.Snapshot()));

    public async ValueTask<(QueenCode Code, long TimeToLiveSeconds)> RenewLeaseAsync(LeaseId lease, CancellationToken cancellation)
    {
        if (WithholdAnswers) await WaitAsync(cancellation);
        ApplyResult applied = Apply(Encode(new LeaseRenewCommand([lease])));
        return (QueenCode.Ok, ((LeaseRenewResult)applied.Result!).TimeToLiveSeconds[0]);
    }

    public ValueTask<ProposalResult> ProposeControlAsync(ControlBatchCommand batch, CancellationToken cancellation) =>
        ProposeAsync(batch, cancellation);

    /// <summary>Ends the work of the leader. This queen leads again at once.</summary>
    public void EndTerm() => Interlocked.Exchange(ref _leading, new()).Cancel();

    public ValueTask<LeadershipScope> WaitForLeadershipAsync(CancellationToken cancellation) =>
        new(new LeadershipScope(Term, Revision.Empty, _leading.Token));

    public ValueTask<QueenCode> TransferLeadershipAsync(MemberId target, CancellationToken cancellation) => new(QueenCode.Ok);

    private static async ValueTask<ProposalResult> WaitAsync(CancellationToken cancellation)
    {
        await Task.Delay(Timeout.Infinite, cancellation);
        return default;
    }

    private static ReadOnlyMemory<byte> Encode(Command command)
    {
        var output = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(command, output);
        return output.WrittenMemory;
    }

    private ApplyResult Apply(ReadOnlyMemory<byte> command)
    {
        lock (_gate) return Store.Apply(new LogIndex(++_index), TermOfLog, Now, command);
    }
}
