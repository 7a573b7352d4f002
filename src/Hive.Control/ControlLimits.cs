namespace Hive.Control;

/// <summary>All limits of the control plane, and how they relate to each other.</summary>
public sealed record ControlLimits
{
    public static readonly ControlLimits Default = new();

    /// <summary>
    /// Maximum number of keys reconciled in one iteration. An iteration must take well under 0.1 s,
    /// because changes of the model wait for it.
    /// </summary>
    public int KeysPerTurn { get; init; } = 2_000;

    /// <summary>Of these, at most this many come from a look at the whole cluster.</summary>
    public int BacklogPerTurn { get; init; } = 250;

    /// <summary>Such a look shows controllers this many objects in one iteration. A node wakes all its pods.</summary>
    public int ObjectsPerTurn { get; init; } = 50;

    /// <summary>
    /// Maximum number of decisions in one log entry. A follower applies them in about a
    /// millisecond.
    /// </summary>
    public int TransactionsPerBatch { get; init; } = 512;

    /// <summary>
    /// After this many bytes of written values, no further plan is added to a log entry. With one
    /// more plan of <see cref="PlanBytes"/> and a large object, the entry still stays below the
    /// maximum proposal size of 2 MiB.
    /// </summary>
    public int BatchBytes { get; init; } = 768 << 10;

    /// <summary>After this many bytes of written values, no further write is added to a plan.</summary>
    public int PlanBytes { get; init; } = 384 << 10;

    /// <summary>
    /// Maximum number of proposed entries without a result. With four, decisions continue while
    /// earlier ones are being committed. More would only mean decisions on older data.
    /// </summary>
    public int BatchesInFlight { get; init; } = 4;

    /// <summary>
    /// Maximum number of plans that wait for webhooks. Further ones are tried again after a pause.
    /// </summary>
    public int ReviewsInFlight { get; init; } = 64;

    /// <summary>
    /// Maximum number of writes in one plan. If there is more to do, the key is reconciled again at
    /// once. So one key cannot fill a whole entry.
    /// </summary>
    public int WritesPerPlan { get; init; } = 256;

    /// <summary>
    /// Runs of mutating policies after which a plan creates no further pod. Each takes about a
    /// millisecond, during which other keys wait.
    /// </summary>
    public int PolicyRunsPerPlan { get; init; } = 64;

    /// <summary>
    /// Maximum number of runs of one key within a second of log time. Above it the key must pause,
    /// so that a controller that works against itself cannot fill the log.
    /// </summary>
    public int RunsPerKeyPerSecond { get; init; } = 50;

    /// <summary>Length of that pause. Also used after a reconcile that threw an exception.</summary>
    public TimeSpan HoldBack { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// First pause after a repeated conflict. The first conflict causes no pause. Doubles up to
    /// <see cref="BackoffMost"/>.
    /// </summary>
    public TimeSpan BackoffLeast { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>Maximum pause after conflicts.</summary>
    public TimeSpan BackoffMost { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Maximum number of revisions that wait for the model. Above it, the model is rebuilt from a
    /// snapshot.
    /// </summary>
    public int FeedRevisions { get; init; } = 8_192;

    /// <summary>Maximum number of pods that the scheduler examines in one iteration.</summary>
    public int PodsPerTurn { get; init; } = 1_024;

    /// <summary>
    /// True in tests: an exception in a reconcile is a bug and must be reported. Otherwise the
    /// exception is logged and the key pauses.
    /// </summary>
    public bool Rethrow { get; init; }
}
