namespace Hive.Queen;

/// <summary>All limits of the queen's loop, and how they relate to each other.</summary>
public sealed record QueenLimits
{
    /// <summary>
    /// Maximum size of an encoded command: etcd's default request limit (1.5 MiB) plus Hive's own
    /// framing. A control batch (1 MiB) is smaller.
    /// </summary>
    public int CommandBytes { get; init; } = 2 * 1024 * 1024;

    /// <summary>
    /// Commands that arrive together share one log entry. These are the maximum number of commands,
    /// the maximum size of each, and the approximate maximum size together, so that one entry does
    /// not delay others.
    /// </summary>
    public int BatchedCommands { get; init; } = 256;
    public int BatchedCommandBytes { get; init; } = 16 * 1024;
    public int BatchedBytes { get; init; } = 128 * 1024;

    /// <summary>With this many commands of a member in progress, further ones may wait for each other until the next tick.</summary>
    public int CommandsBeforeGathering { get; init; } = 4;

    /// <summary>
    /// Maximum number of proposals that wait for their result. Above it, callers get
    /// TooManyRequests. Reads and renewals have the same limit each.
    /// </summary>
    public int Waiters { get; init; } = 65_536;

    /// <summary>Maximum bytes of waiting proposals: twice what a leader accepts uncommitted.</summary>
    public long WaiterBytes { get; init; } = 128L * 1024 * 1024;

    /// <summary>
    /// Maximum waiting time of a proposal or read: etcd's 5 s plus time for two elections. On slow disks
    /// it is up to four times as long.
    /// </summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(7);

    /// <summary>
    /// A member that is behind or without a leader for this many ticks does not advance (3 s). Above
    /// two elections and <see cref="HandOverTicks"/>. It grows with <see cref="RequestTimeout"/>.
    /// </summary>
    public int StallTicks => (int)Math.Max(300, RequestTimeout.Ticks * 3 / 7 / Tick.Ticks);

    /// <summary>How often a member checks that the membership still has its name, level and client addresses.</summary>
    public TimeSpan PublicationCheck { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A link to an address that the membership does not have closes after this time without a message.</summary>
    public TimeSpan TemporaryLinkIdle { get; init; } = TimeSpan.FromSeconds(10);

    public Moves.MoveLimits Moves { get; init; } = new();

    /// <summary>Maximum number of read confirmations in progress. Further reads join the next one.</summary>
    public int ReadRounds { get; init; } = 8;

    /// <summary>
    /// A read confirmation without an answer is repeated after this time: two heartbeats and a long
    /// round trip.
    /// </summary>
    public TimeSpan ReadRetry { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>
    /// Minimum time between two entries that renew leases. Below a tenth of the shortest useful TTL
    /// (1 s).
    /// </summary>
    public TimeSpan RenewalInterval { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Maximum number of leases in one renewal entry. At 8 bytes each, this is far below
    /// <see cref="CommandBytes"/>.
    /// </summary>
    public int RenewalsPerEntry { get; init; } = 16_384;

    /// <summary>Length of one consensus tick.</summary>
    public TimeSpan Tick { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>A leader's heartbeat period, in ticks (50 ms).</summary>
    public int HeartbeatTicks { get; init; } = 5;

    /// <summary>
    /// Election time-out in ticks, before randomisation to [n, 2n): five heartbeats (250 to 500
    /// ms).
    /// </summary>
    public int ElectionTicks { get; init; } = 25;

    /// <summary>
    /// How long a member supports a leader after hearing it, if reads use leases (250 ms): five
    /// heartbeats. Not above the shortest election time-out, so it never delays an election.
    /// </summary>
    public TimeSpan VoterLease { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>Maximum election time-out that a slow machine or network can cause (1 s).</summary>
    public int ElectionTicksMost { get; init; } = 100;

    /// <summary>
    /// The election time-out is at least this many times the longest silence seen recently.
    /// </summary>
    public int SilencesInElection { get; init; } = 3;

    /// <summary>After this time, an observed silence has half its weight.</summary>
    public TimeSpan SilenceHalfLife { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>
    /// If the connection to the leader breaks, its followers ask for votes within this many ticks
    /// (120 ms). Long enough that one of them is usually first, and below the election time-out.
    /// </summary>
    public int DeadLeaderSpreadTicks { get; init; } = 12;

    /// <summary>
    /// A member whose work is this many ticks old (100 ms) compares itself with the others. It is two
    /// heartbeats, far above the sync time of a healthy disk.
    /// </summary>
    public int NotableLagTicks { get; init; } = 10;

    /// <summary>Ticks between two questions for the lag of the others (250 ms).</summary>
    public int LagQuestionTicks { get; init; } = 25;

    /// <summary>Another member is better if its lag is this many times shorter. Equal disks differ by less.</summary>
    public int BetterFactor { get; init; } = 4;

    /// <summary>A member reports a slow write for one to two times this many ticks (30 s), which covers several of them.</summary>
    public int LagMemoryTicks { get; init; } = 3000;

    /// <summary>A leader hands over after another member was better for this many ticks (2 s).</summary>
    public int HandOverTicks { get; init; } = 200;

    /// <summary>After a member handed over because it was slow, it does not do so again for this long.</summary>
    public TimeSpan HandOverPause { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Work of this age is a fault even if no other member is better (30 s).</summary>
    public int CommonStallTicks => 10 * StallTicks;

    /// <summary>
    /// A write of this many ticks is slow (250 ms). The disk is called slow if it has recently spent
    /// <see cref="StallTicks"/> on the rest of such writes.
    /// </summary>
    public int SlowWriteTicks { get; init; } = 25;

    /// <summary>
    /// Maximum number of missed ticks that are processed after the process was suspended. Further
    /// ones are dropped, so that the member first reads messages before it starts an election.
    /// </summary>
    public int TicksAtOnce { get; init; } = 3;

    /// <summary>
    /// A snapshot is taken after this many bytes of entries were applied since the last one ...
    /// </summary>
    public long SnapshotBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>... or after this many entries, whichever comes first.</summary>
    public long SnapshotEntries { get; init; } = 100_000;

    /// <summary>
    /// Number of entries before a snapshot that stay in the log. So a follower that lags a little
    /// needs no snapshot.
    /// </summary>
    public long TrailingEntries { get; init; } = 20_000;

    /// <summary>
    /// ... but at most about this many bytes of them, because an entry can be a batch of commands.
    /// </summary>
    public long TrailingBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// Maximum bytes of entries in one write of the journal. Below the journal's segment size.
    /// </summary>
    public int BatchBytes { get; init; } = 4 * 1024 * 1024;

    /// <summary>
    /// Maximum consecutive loop iterations run by a caller's thread. After that the loop thread
    /// takes over.
    /// </summary>
    public int TurnsAtOnce { get; init; } = 16;

    /// <summary>
    /// Up to this number of concurrent callers, each runs the loop itself. With more, the loop
    /// thread handles their inputs together, which is cheaper.
    /// </summary>
    public int CallersInTurn { get; init; } = 2;

    /// <summary>
    /// Up to this many single puts, with at most <see cref="BytesAppliedAtOnce"/> together, are
    /// applied by the thread that learned of their commit. They take a fraction of a millisecond.
    /// </summary>
    public int PutsAppliedAtOnce { get; init; } = 128;
    public int BytesAppliedAtOnce { get; init; } = 64 * 1024;

    /// <summary>
    /// Up to this many brief callers continue on the thread that brought their answers. With more,
    /// each continues on its own thread, in parallel.
    /// </summary>
    public int AnsweredAtOnce { get; init; } = 2;

    /// <summary>
    /// Maximum bytes that a thread writes itself to another member's connection. More is sent in
    /// the background.
    /// </summary>
    public int PeerBytesAtOnce { get; init; } = 64 * 1024;

    /// <summary>
    /// Maximum number of messages queued for one connection. Further ones are dropped, and
    /// consensus sends them again.
    /// </summary>
    public int PeerQueueMessages { get; init; } = 8_192;

    /// <summary>
    /// Maximum bytes queued for one connection. Above what consensus keeps in flight to a follower
    /// (16 MiB).
    /// </summary>
    public long PeerQueueBytes { get; init; } = 48L * 1024 * 1024;

    /// <summary>
    /// Maximum frame from another member: an append message of 1 MiB, or one entry of
    /// <see cref="CommandBytes"/>, plus a reserve.
    /// </summary>
    public int PeerFrameBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>Time-out for opening a connection and identifying the member.</summary>
    public TimeSpan PeerHandshake { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// Time-out for connecting to a member. The kernel's third attempt comes after three seconds,
    /// when the member may long be back. A shorter time-out allows a new attempt earlier.
    /// </summary>
    public TimeSpan PeerConnect { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A connection is closed if sent data is not acknowledged for this long. Above the longest
    /// election time-out, so it does not break connections that would recover.
    /// </summary>
    public TimeSpan PeerSilence { get; init; } = TimeSpan.FromSeconds(1.5);

    /// <summary>First and longest pause before connecting again.</summary>
    public TimeSpan PeerRetryFirst { get; init; } = TimeSpan.FromMilliseconds(20);
    public TimeSpan PeerRetryLongest { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The reason for refused connections is logged at most once in this time per host, because a
    /// stranger may try a hundred times a second.
    /// </summary>
    public TimeSpan PeerRefusalsTold { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Time during which a removed member is still told of its removal: more than two election
    /// time-outs.
    /// </summary>
    public TimeSpan PeerFarewell { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Pause before a member tries again to publish its name and addresses.</summary>
    public TimeSpan PublicationRetry { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>Pause before a membership change is tried again that had to wait for another one.</summary>
    public TimeSpan MembershipTurn { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>
    /// A learner can be promoted if it lacks at most this many entries of the leader's log.
    /// </summary>
    public long PromotionLagEntries { get; init; } = 1_000;

    /// <summary>Members compare their states after every this many entries.</summary>
    public int DigestEveryEntries { get; init; } = 256;

    /// <summary>How often the free disk space is checked.</summary>
    public TimeSpan SpaceLook { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Maximum number of open connections on the peer port. Further ones are closed.</summary>
    public int PeerConnections { get; init; } = 256;

    /// <summary>Pause before a write is repeated that found the disk full.</summary>
    public TimeSpan DiskFullRetry { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>The journal's last write is confirmed after this time without a write.</summary>
    public TimeSpan JournalIdle { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>The same if only leases were renewed: longer than the pauses of a log with sessions.</summary>
    public TimeSpan JournalIdleAfterRenewals { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>How long an orderly stop waits for another member to become leader.</summary>
    public TimeSpan HandOver { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a member without data waits for silent or unknown members before it founds a cluster.
    /// Several times <see cref="PeerRetryLongest"/>, so that a running member has connected by then.
    /// </summary>
    public int FoundingWaitTicks { get; init; } = 150;

    /// <summary>Pause between two log lines about the progress of a rebuild.</summary>
    public TimeSpan RebuildReport { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>After a start, the member sends its digest at this interval until its state has been compared.</summary>
    public TimeSpan FirstComparison { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>A known bug to switch on. For tests only.</summary>
    internal QueenMutant Mutant { get; init; }
}
