using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation;

/// <summary>
/// The types of faults. Each seed enables only some of them (swarm testing), because a few at a
/// time find deeper errors than all together.
/// </summary>
[Flags]
internal enum Faults : long
{
    None = 0,
    Crash = 1,
    CrashPoints = 1 << 1,
    AllDown = 1 << 2,
    Pause = 1 << 3,
    Partition = 1 << 4,
    OneWay = 1 << 5,
    Loss = 1 << 6,
    Duplicate = 1 << 7,
    Reorder = 1 << 8,
    SlowDisk = 1 << 9,
    FullDisk = 1 << 10,
    Drift = 1 << 11,
    WallSteps = 1 << 12,
    Transfer = 1 << 13,
    Membership = 1 << 14,
    Rot = 1 << 15,
    SlowNetwork = 1 << 16,

    /// <summary>
    /// A newly elected leader is attacked at once, so that there are two or three changes of leader
    /// within one partition.
    /// </summary>
    Ambush = 1 << 17,

    /// <summary>
    /// The group that forms a majority changes. Only one member belongs to both the old and the new
    /// one, and it may crash at that moment.
    /// </summary>
    Shift = 1 << 18,

    /// <summary>
    /// A connection holds back all messages and delivers them later in order, so that old answers
    /// arrive in a new situation.
    /// </summary>
    Stall = 1 << 19,

    /// <summary>
    /// Up to three types of message often arrive late, or a second time later, even after
    /// partitions, elections and restarts.
    /// </summary>
    Late = 1 << 20,

    /// <summary>A member crashes again soon after its start.</summary>
    Flapping = 1 << 21,

    /// <summary>
    /// Leaders are isolated when they are elected, or just after their first commit. So there are
    /// many terms, each with its own log.
    /// </summary>
    Usurp = 1 << 22,

    /// <summary>
    /// One member loses files or parts of them, or gets an old copy of its folder. Often another member
    /// lags and a third is down at that moment.
    /// </summary>
    Amnesia = 1L << 43,

    /// <summary>All faults of the scenario "queens".</summary>
    OfQueens = (1 << 23) - 1 + Amnesia,

    // Faults of the scenario "pods".

    /// <summary>Leaders are deposed.</summary>
    LeaderChange = 1L << 23,

    /// <summary>
    /// A deposed leader continues for some time or for ever, and its batches reach the log of its
    /// successor.
    /// </summary>
    DeposedWrites = 1L << 24,

    /// <summary>A member's model of the cluster is behind its store.</summary>
    SlowModel = 1L << 25,

    /// <summary>Answers of the queens and updates about pods are slow.</summary>
    SlowAnswers = 1L << 26,

    /// <summary>The author of a write does not learn whether it took effect.</summary>
    LostAnswers = 1L << 27,

    /// <summary>A queen that is behind answers a drone's request for its pods.</summary>
    StaleLists = 1L << 28,

    /// <summary>The connection with which a drone watches its pods breaks.</summary>
    BrokenWatches = 1L << 29,

    /// <summary>A drone cannot reach any queen for some time.</summary>
    CutOff = 1L << 30,

    /// <summary>The process of a drone crashes and starts again.</summary>
    DroneCrash = 1L << 31,

    /// <summary>A drone crashes between writing its journal, executing orders and sending reports.</summary>
    CrashInStep = 1L << 32,

    /// <summary>The process of a drone is frozen.</summary>
    Freeze = 1L << 33,

    /// <summary>A machine restarts. In "pods", the owner sometimes removes its node while it is off.</summary>
    Reboot = 1L << 34,

    /// <summary>The clocks of machines run at different rates.</summary>
    ClockDrift = 1L << 35,

    /// <summary>The container runtime does not respond for some time.</summary>
    RuntimeAway = 1L << 36,

    /// <summary>The container runtime is slow, and images are not available at once.</summary>
    SlowRuntime = 1L << 37,

    /// <summary>
    /// The container runtime executes an order, but the drone is told that it did not respond.
    /// </summary>
    LostOutcomes = 1L << 38,

    /// <summary>Events of the runtime are lost.</summary>
    LostEvents = 1L << 39,

    /// <summary>Reading the state of the runtime takes long and returns an old state.</summary>
    LateLooks = 1L << 40,

    /// <summary>Programs exit on their own, and do not answer their probes.</summary>
    AppCrash = 1L << 41,

    /// <summary>A person clears stopped containers away, often while the drone is down.</summary>
    Prune = 1L << 42,

    /// <summary>A machine shuts down in order, and boots later.</summary>
    Shutdown = 1L << 44,

    /// <summary>A webhook refuses the controllers' updates of nodes.</summary>
    RefusingWebhook = 1L << 45,

    /// <summary>A person removes the journal of a drone.</summary>
    LostJournal = 1L << 46,

    /// <summary>A node has disk pressure, and evicts a pod.</summary>
    Eviction = 1L << 47,

    /// <summary>Mounts fail, manifests cannot be read, and a machine boots without the disk of its volumes.</summary>
    FailingMounts = 1L << 48,

    /// <summary>The runtime fails some types of orders, and answers all else.</summary>
    FailingOrders = 1L << 49,

    /// <summary>Sandboxes end or are removed, or the engine stops all containers.</summary>
    LostSandbox = 1L << 50,

    /// <summary>A drone stops in order, and its machine may shut down afterwards.</summary>
    Absence = 1L << 51,

    /// <summary>A drone is cut off until just after the end of its session.</summary>
    ShortFence = 1L << 52,

    /// <summary>A second machine starts with a copy of a drone's folder.</summary>
    CopiedMachine = 1L << 53,

    /// <summary>A machine gets another address, or a drone's disk moves to another machine.</summary>
    MovedMachine = 1L << 54,

    /// <summary>The queens are restored, and have forgotten the machines.</summary>
    Restore = 1L << 55,

    /// <summary>All faults of the scenario "pods".</summary>
    OfPods = (1L << 56) - 1 - OfQueens,

    // Further faults of the scenario "standby".

    /// <summary>A machine is off or cut off for up to two minutes.</summary>
    LongOutage = 1L << 56,

    /// <summary>A drone keeps its session, but other drones or the leader do not reach it.</summary>
    ClosedPort = 1L << 57,

    /// <summary>The disk below the images is full, or nearly so.</summary>
    FullImages = 1L << 58,

    /// <summary>One machine returns with an empty disk.</summary>
    LostImages = 1L << 59,

    /// <summary>The queens are restored with older volumes.</summary>
    OldRecords = 1L << 60,

    /// <summary>A drone gets orders again, much later.</summary>
    LateOrders = 1L << 61,

    /// <summary>Primaries and standbys return from an earlier copy of their machine, alone or with the queens.</summary>
    OldImages = 1L << 62,
}

/// <summary>Which members answer reads by lease and make the necessary promises.</summary>
internal enum Leases { Off, Everywhere, Some }

/// <summary>The format levels of the members.</summary>
internal enum Versions
{
    /// <summary>All have the newest level, and say so.</summary>
    New,

    /// <summary>All have the first level.</summary>
    Old,

    /// <summary>Each has some level, and may start again with a higher one: a rolling upgrade.</summary>
    Mixed,
}

/// <summary>The choices of one seed.</summary>
internal interface IPlan
{
    Faults Faults { get; }

    /// <summary>The length of the phase with faults.</summary>
    TimeSpan Length { get; }
}

/// <summary>The choices of one seed for the scenario "queens".</summary>
/// <param name="Learners">How many of the members start without a vote.</param>
internal sealed record QueensPlan(
    int Members, int Learners, Faults Faults, TimeSpan Length, TimeSpan BetweenFaults, NetworkFaults Network,
    int CrashPointsPerMille, int Clients, int Keys,
    TimeSpan Think, bool Encodes, long SnapshotEntries, long TrailingEntries, int AppendBytes, int InflightMessages, int CacheBytes,
    TimeSpan LongestDown, TimeSpan AmbushWithin, Leases Leases, Versions Versions) : IPlan
{
    /// <summary>
    /// Messages that can be late. Each is harmless if it is on time, and a separate rule makes it
    /// harmless if it is late.
    /// </summary>
    private static readonly Type[] LateKinds =
    [
        typeof(VoteRequest), typeof(VoteRequest), typeof(VoteResponse), typeof(PreVoteResponse), typeof(AppendRequest),
        typeof(AppendRequest), typeof(AppendResponse),
        typeof(Heartbeat), typeof(HeartbeatResponse), typeof(HeartbeatResponse), typeof(ReadIndexResponse), typeof(ReadIndexResponse),
        typeof(TimeoutNow), typeof(ProposeRequest),
    ];

    public Moves.Addressing Addressing { get; init; }

    public static QueensPlan Draw(SimRandom random, Faults without, TimeSpan? length)
    {
        var faults = Faults.None;
        int rarity = random.Pick([2, 2, 4]);
        for (long bit = 1; bit < (long)Faults.OfQueens; bit <<= 1)
            if (Faults.OfQueens.HasFlag((Faults)bit) && random.OneIn(rarity)) faults |= (Faults)bit;
        if (random.OneIn(2)) faults |= Faults.Late;
        // Late answers are most dangerous after restarts, so these faults are combined.
        if (faults.HasFlag(Faults.Late) && random.OneIn(2)) faults |= Faults.Crash | Faults.Flapping;
        faults &= ~without;
        // The leader sends one entry at a time and waits for each acknowledgement. This makes situations between two entries
        // more frequent.
        bool narrow = random.OneIn(faults.HasFlag(Faults.Usurp) ? 2 : 8);
        int members = random.Pick([1, 2, 3, 3, 3, 3, 4, 5, 5]);
        int learners = members < 3 ? 0 : random.Pick([0, 0, 0, 1, 2, 3]);
        // Drawn in any case: a given length must leave the rest of the plan as it is.
        var ownLength = TimeSpan.FromSeconds(random.Between(15, 50));
        return new QueensPlan(
            members, learners, faults, length ?? ownLength,
            BetweenFaults: TimeSpan.FromMilliseconds(random.OneIn(2) ? random.Between(30, 300) : random.Between(200, 3000)),
            DrawNetwork(random, faults),
            CrashPointsPerMille: If(faults, Faults.CrashPoints, random.Between(1, 30)),
            Clients: random.OneIn(3) ? random.Between(8, 16) : random.Between(2, 7), Keys: random.Between(1, 9),
            Think: TimeSpan.FromMilliseconds(random.Between(10, 200)), Encodes: random.OneIn(3),
            SnapshotEntries: random.Pick([20, 60, 200, 1000]), TrailingEntries: random.Pick([1, 10, 50]),
            AppendBytes: narrow ? 1 : random.Pick([1, 500, 1 << 20]),
            InflightMessages: narrow ? 1 : random.Pick([1, 4, 256]), CacheBytes: random.Pick([0, 2000, 1 << 20]),
            LongestDown: TimeSpan.FromMilliseconds(random.Pick([20, 100, 900])),
            AmbushWithin: TimeSpan.FromMilliseconds(random.Pick([2, 5, 20, 200])),
            Leases: random.Pick([Leases.Off, Leases.Off, Leases.Everywhere, Leases.Some]),
            Versions: random.Pick([Versions.New, Versions.New, Versions.Mixed, Versions.Old]));
    }

    private static NetworkFaults DrawNetwork(SimRandom random, Faults faults)
    {
        var slowest = random.OneIn(3) ? TimeSpan.FromMilliseconds(random.Between(2, 40)) : TimeSpan.FromMilliseconds(2);
        int loss = random.Between(1, 60), duplicates = random.Between(1, 60);
        var late = new Type[random.Between(1, 4)];
        for (int i = 0; i < late.Length; i++) late[i] = random.Pick(LateKinds);
        var lateBy = TimeSpan.FromMilliseconds(random.Pick([5, 50, 500, 2000]));
        int latePerMille = random.Pick([300, 900]);
        bool reorders = faults.HasFlag(Faults.Reorder);
        return new NetworkFaults(
            TimeSpan.FromMicroseconds(100), faults.HasFlag(Faults.SlowNetwork) ? slowest : SimNetwork.Healthy.Longest,
            If(faults, Faults.Loss, loss),
            If(faults, Faults.Duplicate, duplicates), reorders, StragglersPerMille: reorders ? 20 : 0,
            faults.HasFlag(Faults.Late) ? late : [], lateBy, latePerMille);
    }

    private static int If(Faults faults, Faults fault, int value) => faults.HasFlag(fault) ? value : 0;

    public override string ToString() =>
        $"{Members} members{(Learners > 0 ? $" and {Learners} learners" : "")}{(Leases == Leases.Off ? "" : $", leases {Leases}")}, versions {Versions}, {Clients} clients, {Length.TotalSeconds:F0} s, a fault every {BetweenFaults.TotalSeconds:F1} s of " +
        $"[{Faults}]{(Network.Late is [_, ..] late ? $", late: {string.Join(' ', late.Select(l => l.Name))} by {Network.LateBy.TotalMilliseconds} ms" : "")}";
}
