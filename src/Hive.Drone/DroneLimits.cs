namespace Hive.Drone;

/// <summary>All limits of the drone, and how they relate to each other.</summary>
public static class DroneLimits
{
    /// <summary>After this time, the preparation or removal of a volume no longer counts among the orders in progress.</summary>
    public static readonly TimeSpan VolumeTurn = TimeSpan.FromSeconds(2);

    /// <summary>The same for the start of a container with a volume that may hang.</summary>
    public static readonly TimeSpan StartTurn = TimeSpan.FromSeconds(30);

    /// <summary>
    /// One day. Longer grace periods are shortened, so that time arithmetic cannot overflow.
    /// </summary>
    public const long LongestGraceSeconds = 86_400;

    /// <summary>Percentage of the disk that is not available to pods, for the same reason.</summary>
    public const int ReservedDiskPercent = 10;

    /// <summary>
    /// Maximum number of pod statuses in one batch. Only one batch is in progress at a time, so a
    /// node with 110 pods needs two.
    /// </summary>
    public const int StatusesPerBatch = 64;

    /// <summary>
    /// Maximum number of orders carried out in parallel, without probes. On two cores, a higher
    /// number does not start containers faster.
    /// </summary>
    public const int OrdersAtOnce = 8;

    /// <summary>Maximum number of probes in parallel. They mostly wait.</summary>
    public const int ProbesAtOnce = 32;

    /// <summary>
    /// Maximum number of inputs that wait for the loop. Far more than <see cref="OrdersAtOnce"/>
    /// and <see cref="ProbesAtOnce"/> can produce between two iterations.
    /// </summary>
    public const int InputsWaiting = 4096;

    /// <summary>
    /// Maximum number of unsent events. Above it, the oldest are dropped with a log message. Events
    /// only inform users, so this loses no state.
    /// </summary>
    public const int EventsWaiting = 512;

    /// <summary>Number of remembered task ids, so that a repeated task is printed only once.</summary>
    public const int TasksRemembered = 4096;

    /// <summary>Maximum length of a task's text, in characters.</summary>
    public const int TaskTextLength = 65_536;

    /// <summary>
    /// Maximum number of open connections on the drone's port: one for each stream of a queen's
    /// clients, and some for health checks. Further ones are closed at once.
    /// </summary>
    public const int Connections = 4096;

    /// <summary>
    /// Maximum size of a request body on the drone's port. Large enough for a task of
    /// <see cref="TaskTextLength"/> characters with escapes.
    /// </summary>
    public const int RequestBytes = 1 << 20;

    /// <summary>The query of an exec holds its command. A queen accepts 64 KiB, and escaping can triple that.</summary>
    public const int RequestLineBytes = 256 * 1024;

    /// <summary>Maximum size of a termination message, as in Kubernetes.</summary>
    public const int TerminationMessageBytes = 4096;

    /// <summary>
    /// Maximum lines and bytes of a log's end that replace a missing termination message, as in
    /// Kubernetes.
    /// </summary>
    public const int LastLogLines = 80;

    /// <inheritdoc cref="LastLogLines"/>
    public const int LastLogBytes = 2048;

    /// <summary>
    /// Maximum length of a container's variables and arguments together. Linux accepts 2 MiB for a
    /// program by default. Without this limit, a few variables that refer to each other could use
    /// up the drone's memory.
    /// </summary>
    public const int ProgramTextLength = 1 << 20;

    /// <summary>
    /// Maximum size of the ConfigMaps and Secrets that are fetched for one container or volume, and
    /// of the files made from them. A single object has at most 1 MiB.
    /// </summary>
    public const long ObjectBytes = 64 << 20;

    /// <summary>Maximum size of a container's log file before it is rotated. One old file is kept.</summary>
    public const long LogFileBytes = 10 << 20;

    /// <summary>
    /// Maximum size of the headers with which a client opens a stream. Kubernetes clients send
    /// about 50 bytes.
    /// </summary>
    public const int StreamHeaderBytes = 16 << 10;

    /// <summary>Maximum number of open streams on one connection. A forwarded connection needs two.</summary>
    public const int StreamsPerConnection = 2048;

    /// <summary>
    /// First pause before a failed container or image is tried again. Doubles up to
    /// <see cref="LongestBackOff"/>.
    /// </summary>
    public static readonly TimeSpan FirstBackOff = TimeSpan.FromSeconds(10);

    /// <summary>Longest pause between restarts.</summary>
    public static readonly TimeSpan LongestBackOff = TimeSpan.FromSeconds(300);

    /// <summary>
    /// After a container has run for this long, its earlier failures no longer count: twice
    /// <see cref="LongestBackOff"/>.
    /// </summary>
    public static readonly TimeSpan BackOffForgottenAfter = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Pauses after errors that usually disappear soon, such as a missing ConfigMap or a busy
    /// engine: 1, 2, 4, 8, then 10 s.
    /// </summary>
    public static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(1);

    /// <inheritdoc cref="FirstRetry"/>
    public static readonly TimeSpan LongestRetry = TimeSpan.FromSeconds(10);

    /// <summary>How often ConfigMap, Secret and downward API volumes are updated if no watch reports a change.</summary>
    public static readonly TimeSpan VolumeRefresh = TimeSpan.FromSeconds(60);

    /// <summary>When a volume that could not be updated at the pod's start is tried again. Its token may have expired.</summary>
    public static readonly TimeSpan StaleVolumeRefresh = TimeSpan.FromSeconds(5);

    /// <summary>Maximum time for the request that tells a hung engine from a command that does not end.</summary>
    public static readonly TimeSpan EnginePing = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Time from the session's deadline until a unique pod is certainly dead. The queens' wait
    /// before they start another copy derives from it.
    /// </summary>
    public static readonly TimeSpan KillBudget = TimeSpan.FromSeconds(Objects.FenceRule.KillBudgetSeconds);

    /// <summary>If a kill has had no visible effect after this time, it is repeated.</summary>
    public static readonly TimeSpan KillAgain = TimeSpan.FromSeconds(2);

    /// <summary>Assumed maximum drift between clocks, as a share of the lease's duration.</summary>
    public const double ClockDrift = 0.001;

    /// <summary>How long the start of a container waits for the queens' record of its image.</summary>
    public static readonly TimeSpan ImageRecordTimeout = TimeSpan.FromSeconds(5);

    /// <summary>How often a session is renewed while no renewal is confirmed, and if the session is short.</summary>
    public static readonly TimeSpan RenewEvery = TimeSpan.FromSeconds(1);

    /// <summary>A drone whose loop hangs for this long stops renewing its session, so that its pods are replaced.</summary>
    public static readonly TimeSpan LongestTurn = TimeSpan.FromSeconds(4);

    /// <summary>Takes the place of <see cref="LongestTurn"/> while disks are known to be slow.</summary>
    public static readonly TimeSpan LongestSlowTurn = TimeSpan.FromSeconds(15);

    /// <summary>The longest pause after a confirmed renewal. A kubelet renews its Lease as often.</summary>
    public static readonly TimeSpan LongestRenewalPause = TimeSpan.FromSeconds(10);

    /// <summary>The time from sending a renewal that is then confirmed until the next one: a quarter of the session.</summary>
    public static TimeSpan RenewalPause(TimeSpan timeToLive) =>
        TimeSpan.FromTicks(Math.Clamp(timeToLive.Ticks / 4, RenewEvery.Ticks, LongestRenewalPause.Ticks));

    /// <summary>
    /// Maximum time for an answer of the container engine, as in Kubernetes. A start that takes longer is tried again. Pulls, exports and
    /// streams have no limit.
    /// </summary>
    public static readonly TimeSpan EngineTimeout = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Maximum time for containerd to create a container. If the image was imported, containerd unpacks it only then. A layer that was
    /// interrupted starts again from its beginning, so a large one would never be complete within <see cref="EngineTimeout"/>.
    /// </summary>
    public static readonly TimeSpan ImageUnpacked = TimeSpan.FromMinutes(30);

    /// <summary>
    /// Maximum time for the answer to an observation. After that, the engine counts as not available, and the node as not ready. Lists take
    /// less than 0.1 s even on a busy machine.
    /// </summary>
    public static readonly TimeSpan EngineLook = TimeSpan.FromSeconds(20);

    /// <summary>Maximum time between two observations of the runtime.</summary>
    public static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);
}
