using System.Collections.Immutable;
using Hive.Histories;
using Hive.Journal;
using Hive.Queen.Archive;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen;

/// <summary>The result of a proposal or a read barrier. Each code states whether a retry is safe.</summary>
public enum QueenCode : byte
{
    Ok = 0,
    /// <summary>No leader is known, or this member does not advance. Nothing was proposed: safe to retry.</summary>
    NoLeader,
    /// <summary>
    /// Leadership changed before the result was known. The command may or may not take effect. A
    /// retry is safe only with a request id.
    /// </summary>
    LeaderChanged,
    /// <summary>
    /// The time-out passed before the result was known. A retry is safe only with a request id.
    /// </summary>
    TimedOut,
    /// <summary>This member is stopping. Nothing was proposed.</summary>
    Stopped,
    /// <summary>
    /// A limit was reached (waiting calls, or bytes in progress). Nothing was proposed: safe to
    /// retry later.
    /// </summary>
    TooManyRequests,
    /// <summary>The command is larger than <see cref="QueenLimits.CommandBytes"/>. Nothing was proposed.</summary>
    TooLarge,
    /// <summary>A learner cannot serve this.</summary>
    Learner,
}

/// <summary>
/// The result of a proposal. <see cref="Applied"/> is set if <see cref="Code"/> is Ok. It may
/// contain a <see cref="StoreError"/>.
/// </summary>
public readonly record struct ProposalResult(QueenCode Code, ApplyResult? Applied);

/// <summary>
/// The result of a linearizable read: a snapshot that includes every write acknowledged before the
/// call.
/// </summary>
public readonly record struct ReadResult(QueenCode Code, StoreSnapshot? Snapshot);

/// <summary>
/// A member of the Raft group, as all queens know it. This data is stored in the log together with
/// the membership.
/// </summary>
public sealed record QueenMember(
    MemberId Id, string Name, ImmutableArray<string> PeerUrls, ImmutableArray<string> ClientUrls, bool IsLearner)
{
    /// <summary><inheritdoc cref="MemberAttributes.Entries"/></summary>
    public byte Entries { get; init; }

    /// <summary><inheritdoc cref="MemberAttributes.Quota"/></summary>
    public long Quota { get; init; }
}

/// <summary>What a member knows about itself and its group at one moment.</summary>
public sealed record QueenStatus(
    MemberId Self, ClusterId Cluster, MemberId Leader, Term Term, LogIndex Committed, LogIndex Applied, Revision Revision,
    bool IsLearner, long StoreBytes, ImmutableArray<QueenMember> Members, ImmutableArray<string> Errors)
{
    public bool IsLeader => !Leader.IsNone && Leader == Self;

    /// <summary>The epoch of this member's history. It does not change while the member serves.</summary>
    public ClusterEpoch Epoch { get; init; }

    /// <inheritdoc cref="MemberReport.SeesCopy"/>
    public bool SeesCopy { get; init; }

    /// <inheritdoc cref="MemberReport.RefusesPeer"/>
    public bool RefusesPeer { get; init; }

    /// <inheritdoc cref="MemberReport.SeesRivalHistory"/>
    public bool SeesRivalHistory { get; init; }

    /// <inheritdoc cref="MemberReport.IsStalled"/>
    public bool IsStalled { get; init; }

    /// <inheritdoc cref="MemberReport.KeepsDivergedFiles"/>
    public bool KeepsDivergedFiles { get; init; }

    /// <summary>What an operator must know about copies, moves and kept files. Unlike errors, these fail no health check.</summary>
    public ImmutableArray<string> Warnings { get; init; } = [];

    /// <summary>Elections that this member has observed.</summary>
    public ElectionCounts Elections { get; init; }

    /// <summary>
    /// Number of reads that this member has answered as leader under its lease since its process
    /// started. Zero if leases are off (<see cref="QueenOptions.ReadsByLease"/>).
    /// </summary>
    public long LeaseReads { get; init; }

    /// <summary>The result of comparing this member's state with the others.</summary>
    public DigestAgreement Digest { get; init; }

    /// <summary>The number of members whose state differed from this member's at their latest comparison.</summary>
    public int DifferingMembers { get; init; }

    /// <summary>The lowest format level that the members have announced.</summary>
    public FormatLevel Level { get; init; } = FormatTable.Newest;

    /// <summary>
    /// The highest level whose data this member may hold. It decides which objects can be used, because
    /// <see cref="Level"/> falls while a new member has not run yet. A new folder begins at
    /// <see cref="FormatLevel.Rebuild"/>.
    /// </summary>
    public FormatLevel ReachedLevel { get; init; } = FormatTable.Newest;

    /// <summary><inheritdoc cref="IQueen.IsRebuilding"/></summary>
    public bool IsRebuilding { get; init; }

    /// <summary>
    /// True if the disk is nearly full. Commands that make the state larger are then refused until
    /// there is space again.
    /// </summary>
    public bool IsSpaceLow { get; init; }

    /// <summary>The longest recent wait for a write if this member's disk is slow, otherwise zero.</summary>
    public TimeSpan SlowWrite { get; init; }

    /// <summary>The store's memory, compared with the smallest quota of all members.</summary>
    public StoreSpace Space { get; init; }

    /// <summary>The part of the member's report that consensus knows.</summary>
    public MemberReport ToReport() => new()
    {
        Store = Space.Quota > 0 ? new QuotaReport(Space.Used, Space.Quota) : null,
        Digest = new DigestReport((long)Digest.At.Value, Digest.Members, Differs: DifferingMembers > 0),
        SlowWriteMilliseconds = (long)SlowWrite.TotalMilliseconds,
        IsRebuilding = IsRebuilding,
        IsStalled = IsStalled,
        SeesCopy = SeesCopy,
        RefusesPeer = RefusesPeer,
        SeesRivalHistory = SeesRivalHistory,
        KeepsDivergedFiles = KeepsDivergedFiles,
    };
}

/// <summary>Elections as one member has observed them since its process started.</summary>
/// <param name="LeadersSeen">Number of leaderships, including the first. The same leader in a new
/// term counts again.</param>
/// <param name="Campaigns">How often this member asked for votes.</param>
/// <param name="TimeoutTicks">Its current election time-out, before randomisation.</param>
public readonly record struct ElectionCounts(long LeadersSeen, long Campaigns, int TimeoutTicks);

/// <summary>The result of comparing one member's state with the others at the same log entries.</summary>
/// <param name="At">Last entry after which it equalled the state of all others that reported. Zero:
/// none yet.</param>
/// <param name="Members">Number of members that agree there, including this one.</param>
/// <param name="Differences">Number of differences found since the process started.</param>
public readonly record struct DigestAgreement(LogIndex At, int Members, long Differences);

/// <summary>
/// A period in which this member leads. It starts when the first entry of its own term is applied,
/// and ends when the term is lost.
/// </summary>
/// <param name="FirstOfTerm">The store's revision after that first entry. Everything of older terms
/// is included.</param>
public sealed record LeadershipScope(Term Term, Revision FirstOfTerm, CancellationToken Lost);

/// <summary>
/// The interface to the replicated state. All API servers and the control plane use it, so there is
/// only one way to write. Every member offers it. Proposals are forwarded to the leader. Reads use
/// this member's own store after a read barrier.
/// </summary>
public interface IQueen
{
    QueenStatus Status { get; }

    /// <summary>
    /// True while this member is new or has lost data, and has not yet copied the cluster's state. Its
    /// <see cref="Store"/> must not be served, because it lacks keys and the rules that protect them.
    /// </summary>
    bool IsRebuilding => false;

    /// <summary>
    /// True while this member may lack writes that it had applied before its restart. Its
    /// <see cref="Store"/> must not be served without a read barrier. See <see cref="RestartWait"/>.
    /// </summary>
    bool IsBehindLastRun => false;

    /// <summary>Whether this member advances.</summary>
    StallAlarm Alarm => StallAlarm.Silent;

    /// <summary>Counters and durations of this member since it started.</summary>
    QueenMetrics Metrics => QueenMetrics.None;

    /// <summary>
    /// The state that this member has applied. Reads without a barrier are serializable, not
    /// linearizable.
    /// </summary>
    KeyValueStore Store { get; }

    /// <summary>Proposes a command, waits until it is applied here, and returns the result.</summary>
    /// <param name="isBrief">True if the code after the call runs only microseconds and never
    /// blocks. It may then run on a thread of the queen, or on the caller's
    /// <see cref="CallerLoop"/>, so that no other thread must be woken.</param>
    ValueTask<ProposalResult> ProposeAsync(Command command, CancellationToken cancellation, bool isBrief = false);

    /// <summary>
    /// ReadIndex: waits until this member has applied everything that was committed when the
    /// request reached the leader.
    /// </summary>
    /// <param name="isBrief">See <see cref="ProposeAsync"/>.</param>
    ValueTask<ReadResult> ReadAsync(CancellationToken cancellation, bool isBrief = false);

    /// <summary>
    /// Renews a lease, and makes a <see cref="ClientSession"/> of it if the format level allows. The renewal
    /// of a session waits for no disk. The TTL is 0 if the lease is unknown or has ended.
    /// </summary>
    ValueTask<(QueenCode Code, long TimeToLiveSeconds)> RenewLeaseAsync(LeaseId lease, CancellationToken cancellation);

    /// <summary>True if a <see cref="ClientSession"/> may be granted now.</summary>
    bool OpensClientSessions => false;

    /// <summary>
    /// Asks the leader how many whole seconds a <see cref="ClientSession"/> has left. The answer is
    /// <see cref="LeaseResponse.NoSession"/> if it has ended.
    /// </summary>
    ValueTask<(QueenCode Code, long Seconds)> TimeLeftAsync(LeaseId session, CancellationToken cancellation) =>
        new((QueenCode.NoLeader, 0));

    /// <summary>True if a <see cref="SessionOpenCommand"/> may be proposed now.</summary>
    bool OpensSessions => false;

    /// <summary>True while <see cref="QueenStatus.SlowWrite"/> is above zero. It is cheaper to read than the status.</summary>
    bool HasSlowDisk => false;

    /// <summary>
    /// Renews the lease of a drone or a queen, and makes a session of it if the format level allows. The
    /// renewal of a session waits for no disk. A stalled member passes it on too.
    /// </summary>
    ValueTask<(QueenCode Code, long TimeToLiveSeconds)> RenewSessionAsync(LeaseId lease, CancellationToken cancellation) =>
        RenewLeaseAsync(lease, cancellation);

    /// <summary>
    /// Proposes a control batch. It is never forwarded: if this member does not lead, the result is
    /// NoLeader at once.
    /// </summary>
    ValueTask<ProposalResult> ProposeControlAsync(ControlBatchCommand batch, CancellationToken cancellation);

    /// <summary>
    /// Waits until this member leads and has applied the first entry of its term. Returns the
    /// leadership scope.
    /// </summary>
    ValueTask<LeadershipScope> WaitForLeadershipAsync(CancellationToken cancellation);

    /// <summary>
    /// Moves leadership to another voter. The result is Ok once the target leads, or any other member if
    /// there is no target. If a third member wins, the call times out, as in etcd.
    /// </summary>
    ValueTask<QueenCode> TransferLeadershipAsync(MemberId target, CancellationToken cancellation);

    /// <summary>
    /// Changes the membership. A follower asks the leader. Returns Ok with
    /// <see cref="MembershipOutcome.Ok"/> once the change is applied here, or, for a joint change,
    /// once the joint membership has ended. A follower that is removed, or that cannot catch up within
    /// a quarter of the request time-out, answers without having applied it.
    /// </summary>
    /// <remarks>By default, answers that this member does not lead.</remarks>
    ValueTask<(QueenCode Code, MembershipOutcome Outcome)> ChangeMembershipAsync(MembershipChange change, CancellationToken cancellation) =>
        ValueTask.FromResult((QueenCode.Ok, MembershipOutcome.NotLeader));

    /// <summary>Reads entries that this member has applied after a position, for archives.</summary>
    /// <param name="maxBytes">Stops before this size is exceeded, but returns at least one entry.</param>
    /// <remarks>By default, answers that there is no log.</remarks>
    LogReading ReadLog(LogPosition after, long maxBytes) => LogReading.Failed(LogReadCode.NotServed);

    /// <summary>
    /// The log time and wall time that the leader would stamp now. An estimate on followers.
    /// </summary>
    Stamp Now { get; }
}
