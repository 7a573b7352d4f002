using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>
/// Configuration of one member. Times are in ticks: the shell calls <see cref="RaftNode.Tick"/> at
/// a steady rate.
/// </summary>
public sealed record RaftOptions
{
    /// <summary>The id of this member.</summary>
    public required MemberId Self { get; init; }

    /// <summary>
    /// A number that no earlier start of this member used, such as a boot count or a random number.
    /// It distinguishes answers to requests of earlier starts, so that an old read index never
    /// serves a new read.
    /// </summary>
    public required ulong Incarnation { get; init; }

    /// <summary>
    /// Ticks without a message from the leader after which a follower starts an election. The
    /// actual value is random in [n, 2n). This is the initial value;
    /// <see cref="RaftNode.SetElectionTimeout"/> changes it at run time.
    /// </summary>
    public int ElectionTimeoutTicks { get; init; } = 10;

    /// <summary>
    /// A leader's heartbeat period. At most a third of the election time-out, so that two lost
    /// heartbeats cause no election.
    /// </summary>
    public int HeartbeatTicks { get; init; } = 1;

    /// <summary>Ask for votes without raising the term first (thesis §9.6).</summary>
    public bool PreVote { get; init; } = true;

    /// <summary>
    /// A leader steps down if it does not hear from a quorum for one election time-out. Voters do
    /// not depose a leader that they can hear (thesis §6.2, §4.2.3).
    /// </summary>
    public bool CheckQuorum { get; init; } = true;

    /// <summary>
    /// How long this member supports a leader after hearing it. During that time the leader can
    /// answer reads without asking a quorum (thesis §6.4.1). Zero switches leases off; reads then
    /// use ReadIndex, which needs no clock. <see cref="LeaderLease"/> states the bound on clock
    /// rates that leases need. Members may have different values: a voter that promises less than
    /// its leader needs does not count for the lease. At most the election time-out, otherwise it
    /// delays elections.
    /// </summary>
    public TimeSpan VoterLease { get; init; }

    /// <summary>
    /// The longest <see cref="VoterLease"/> that earlier starts of this member may have used. After
    /// a start, the member respects this time, whatever it promises now.
    /// </summary>
    public TimeSpan VoterLeaseBefore { get; init; }

    /// <summary>
    /// The last entry of the durable log before damage removed part of it. Zero if there was no
    /// damage or the end is not known. The member compares candidates with this end when it votes,
    /// and starts elections only after its log has reached it again (<see cref="LogRepair"/>).
    /// </summary>
    public EntryId PromisedEnd { get; init; }

    /// <summary>
    /// Used together with <see cref="PromisedEnd"/>: further members, found in records that still
    /// exist on disk but no longer belong to the log. They are also asked for missing entries,
    /// because the membership that is left may be older than they are.
    /// </summary>
    public ImmutableArray<Member> Acquaintances { get; init; } = [];

    /// <summary>
    /// What this member remembers of its past. Unless it is intact, the member counts in no quorum
    /// until it has rebuilt itself from the others (<see cref="Rebuild"/>).
    /// </summary>
    public MemberMemory Memory { get; init; }

    /// <summary>
    /// Used with <see cref="Memory"/>: a command without effect that only this start of this member
    /// proposes. The member has caught up when the others have committed it.
    /// </summary>
    public ReadOnlyMemory<byte> Marker { get; init; }

    /// <summary>
    /// Used with <see cref="Memory"/>: the last membership that this machine has kept outside the
    /// log. Its members must answer too, unless one that has answered has a newer log.
    /// </summary>
    public KnownMembers? Remembered { get; init; }

    /// <summary>
    /// How long a member without data waits for members that have not answered, or that it does not
    /// know, before it founds a cluster with a majority of the initial voters.
    /// </summary>
    public int FoundingWaitTicks { get; init; } = 60;

    /// <summary>
    /// An entry of the log that an earlier start of this member has applied. Zero if none is known.
    /// A whole log is applied up to this entry at once, also without a leader.
    /// </summary>
    public EntryId AppliedBefore { get; init; }

    /// <summary>Finds the addresses in the members' attributes.</summary>
    public IAddressCodec Addresses { get; init; } = new NoAddresses();

    /// <summary>The limits of the core.</summary>
    public RaftLimits Limits { get; init; } = new();

    /// <summary>A known bug to switch on. For tests only.</summary>
    internal RaftMutant Mutant { get; init; }
}

/// <summary>All limits of the core, and how they relate to each other.</summary>
public sealed record RaftLimits
{
    /// <summary>
    /// Maximum bytes of entries in one append message. A single larger entry is still sent, alone.
    /// </summary>
    public int AppendBytes { get; init; } = 1024 * 1024;

    /// <summary>Maximum number of append messages in flight to one follower.</summary>
    public int InflightMessages { get; init; } = 256;

    /// <summary>
    /// Maximum bytes in flight to one follower. Allows several full messages, so that the
    /// connection stays busy during a round trip.
    /// </summary>
    public long InflightBytes { get; init; } = 16L * 1024 * 1024;

    /// <summary>
    /// Maximum bytes that a leader has appended but not committed. Above it, proposals are refused.
    /// If nothing is uncommitted, a proposal of any size is accepted.
    /// </summary>
    public long UncommittedBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// Maximum bytes of durable entries kept in memory for followers that lag a little. Older
    /// entries are read through <see cref="ILogView"/>. Entries that are not yet durable are kept
    /// in addition, up to <see cref="UncommittedBytes"/>.
    /// </summary>
    public long CacheBytes { get; init; } = 32L * 1024 * 1024;

    /// <summary>
    /// Applied entries leave the memory at this age, so that an idle member does not keep the last
    /// burst of writes. A follower that is in contact needs them much earlier.
    /// </summary>
    public TimeSpan CacheAge { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Maximum bytes of committed entries in one Ready.</summary>
    public long ApplyBytes { get; init; } = 4L * 1024 * 1024;

    /// <summary>
    /// Maximum bytes of committed entries that are handed out and not yet applied. So a slow state
    /// machine delays further entries, but not elections. At least <see cref="ApplyBytes"/>.
    /// </summary>
    public long ApplyInflightBytes { get; init; } = 16L * 1024 * 1024;

    /// <summary>
    /// Maximum number of reads that wait for confirmation on a leader, its own and forwarded ones.
    /// </summary>
    public int PendingReads { get; init; } = 65_536;
}
