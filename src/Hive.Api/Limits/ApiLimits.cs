namespace Hive.Api.Limits;

/// <summary>
/// All limits of the API server, and how they relate to each other. LIMITS.md lists them with the
/// errors that clients get, and a test compares the two.
/// </summary>
public sealed record ApiLimits
{
    /// <summary>
    /// Maximum request body: 3 MiB, as Kubernetes clients expect. Larger than a command may be, so
    /// that the error for a too large object mentions the object.
    /// </summary>
    public int BodyBytes { get; init; } = 3 * 1024 * 1024;

    /// <summary>
    /// Maximum body for callers without credentials. Enough for joining machines and submitted
    /// tasks.
    /// </summary>
    public int AnonymousBodyBytes { get; init; } = 64 * 1024;

    /// <summary>
    /// Maximum size of all bodies in progress that are larger than <see cref="AnonymousBodyBytes"/>.
    /// A tenant gets a quarter of it, but always one body.
    /// </summary>
    public long BodiesBytes { get; init; } = 256L * 1024 * 1024;

    /// <summary>Time-out for receiving a body. Kubernetes allows the same time for a whole request.</summary>
    public TimeSpan BodyTimeout { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Maximum number of open connections. The process lowers it to fit its file descriptors (see
    /// <c>DescriptorBudget</c>), because the journal needs descriptors, too.
    /// </summary>
    public int Connections { get; init; } = 10_000;

    /// <summary>
    /// Maximum number of TLS handshakes at the same time, for each processor. Others wait, so that those that have started are finished in
    /// time.
    /// </summary>
    public int HandshakesPerProcessor { get; init; } = 1;

    /// <summary>
    /// A handshake that waits longer for its client does not count as one of <see cref="HandshakesPerProcessor"/>. Longer than a client
    /// nearby needs for its answer.
    /// </summary>
    public TimeSpan HandshakePause { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>Time-out for the first data of a connection, and for a request's headers.</summary>
    public TimeSpan FirstByteTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// After this time without data, the server sends a ping, so that the watches of clients that
    /// disappeared are released.
    /// </summary>
    public TimeSpan SilenceBeforePing { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Maximum length of a request line. Clients put long selectors into it.</summary>
    public int RequestLineBytes { get; init; } = 64 * 1024;

    /// <summary>
    /// Maximum size of all headers of a request. Tokens of large identity providers have tens of
    /// KiB.
    /// </summary>
    public int HeaderBytes { get; init; } = 128 * 1024;

    /// <summary>
    /// Maximum number of open requests on one HTTP/2 connection. client-go uses one connection for
    /// all watches of a process.
    /// </summary>
    public int StreamsPerConnection { get; init; } = 2_000;

    /// <summary>
    /// Bytes that a client may send in advance on one stream. Every waiting request uses this much
    /// memory.
    /// </summary>
    public int StreamWindowBytes { get; init; } = 256 * 1024;

    /// <summary>Bytes that a client may send in advance on all streams of a connection.</summary>
    public int ConnectionWindowBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// For administrators and queens. More than they need, so that an administrator who repairs the
    /// cluster is never refused.
    /// </summary>
    public LevelShare SuperuserShare { get; init; } = new("superusers", Requests: 4_096, Streams: 20_000);

    /// <summary>
    /// For drones and the service accounts of kube-system. Each drone has six streams, so this is enough for 5,000 drones at one queen.
    /// </summary>
    public LevelShare SystemShare { get; init; } = new("system", Requests: 256, Streams: 32_000) { StreamsPerCaller = 2_500 };

    /// <summary>
    /// For the renewals of drones' sessions. They do no work while they wait for the leader, so there may be many. A drone whose renewals had
    /// to wait behind other requests would lose its session.
    /// </summary>
    public LevelShare SessionShare { get; init; } = new("sessions", Requests: 16_384, Streams: 0);

    /// <summary>So few streams of drones may all be opened again at once when their queen fails.</summary>
    public int UnspreadStreams { get; init; } = 256;

    /// <summary>Drones get this much time for each further stream. It is several times what opening one takes a queen.</summary>
    public TimeSpan SpreadPerStream { get; init; } = TimeSpan.FromMilliseconds(3);

    /// <summary>The longest that a drone goes without news of pods and endpoints after its queen has failed.</summary>
    public TimeSpan LongestSpread { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>For all other callers with credentials.</summary>
    public LevelShare WorkloadShare { get; init; } = new("workloads", Requests: 256, Streams: 8_000);

    /// <summary>
    /// For callers without credentials, distinguished by address. Their streams are submitted tasks
    /// that they wait for.
    /// </summary>
    public LevelShare AnonymousShare { get; init; } = new("anonymous", Requests: 64, Streams: 1_024);

    /// <summary>
    /// Maximum waiting time of a request in a queue: a quarter of <see cref="BodyTimeout"/>, as in
    /// Kubernetes.
    /// </summary>
    public TimeSpan QueueTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Answers of at least this size are compressed if the client accepts gzip.</summary>
    public int CompressFromBytes { get; init; } = 128 * 1024;

    /// <summary>
    /// Maximum number of nodes in a YAML body, including those repeated by aliases. Otherwise a
    /// small file could become a huge document.
    /// </summary>
    public int YamlNodes { get; init; } = 500_000;

    /// <summary>Maximum number of cached decoded objects.</summary>
    public int DecodedObjects { get; init; } = 16_384;

    /// <summary>
    /// Maximum size of the cached decoded objects, in stored bytes. In memory they need several
    /// times as much.
    /// </summary>
    public long DecodedBytes { get; init; } = 32L * 1024 * 1024;

    /// <summary>Maximum size of the cached watch events.</summary>
    public long EncodedBytes { get; init; } = 16L * 1024 * 1024;

    /// <summary>
    /// Maximum number of cached watch events. Watchers of the same kind and format share them.
    /// </summary>
    public int EncodedEvents { get; init; } = 4_096;

    /// <summary>
    /// Maximum number of client certificates whose verification is cached. More than <see cref="Connections"/>, because otherwise each
    /// request of a full server would verify a certificate.
    /// </summary>
    public int VerifiedCertificates { get; init; } = 16_384;

    /// <summary>Maximum number of new attempts for an optimistic write after conflicts.</summary>
    public int ConflictRetries { get; init; } = 8;

    /// <summary>
    /// The same for assigning a cluster address or node port. Higher, because any write of any
    /// Service causes a conflict.
    /// </summary>
    public int AllocationRetries { get; init; } = 32;

    /// <summary>Maximum time for which a write lets the next one of the same collection wait.</summary>
    public TimeSpan WriteTurn { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Maximum time that a write waits for a leader. Longer than an election, shorter than a
    /// client's time-out (kubectl: 32 s).
    /// </summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Maximum time that a write waits for its result after its request was cancelled. A queen that
    /// stops can so answer the writes in progress, whose clients could not know their results.
    /// </summary>
    public TimeSpan CancelledWriteTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Pause between two attempts of a write while there is no leader.</summary>
    public TimeSpan LeaderRetryPause { get; init; } = TimeSpan.FromMilliseconds(25);

    /// <summary>How long a read waits for a future resourceVersion.</summary>
    public TimeSpan FutureRevisionTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>A watch without a time-out ends after one to two times this.</summary>
    public TimeSpan WatchDefault { get; init; } = TimeSpan.FromMinutes(30);

    /// <summary>Time between two bookmarks, for watches that request them.</summary>
    public TimeSpan BookmarkInterval { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Maximum bytes read from a watcher at once.</summary>
    public int WatchTurnBytes { get; init; } = 1024 * 1024;

    /// <summary>Number of keys read from history at once for a list.</summary>
    public int ListChunk { get; init; } = 512;

    /// <summary>Maximum size of a task's text.</summary>
    public int TaskTextBytes { get; init; } = 64 * 1024;

    /// <summary>Maximum number of unfinished tasks in the cluster.</summary>
    public int PendingTasks { get; init; } = 1_000;

    /// <summary>
    /// Number of finished tasks whose records are kept for later queries. Small compared with
    /// <see cref="PendingTasks"/>, which includes them.
    /// </summary>
    public int EndedTasks { get; init; } = 200;

    /// <summary>How long a client waits for its submitted task.</summary>
    public TimeSpan TaskTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Maximum number of pods in one status batch of a drone.</summary>
    public int StatusBatch { get; init; } = 512;

    /// <summary>How long a drone's request for changed network policies waits if nothing changes.</summary>
    public TimeSpan PolicyTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Pod changes within this time are combined into one change of the network policies.</summary>
    public TimeSpan PolicyGather { get; init; } = TimeSpan.FromMilliseconds(20);

    /// <summary>After this time without a status, the dashboard shows another queen as not answering.</summary>
    public TimeSpan QueenProbeTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The status of the other queens is reused for this time.</summary>
    public TimeSpan QueenProbePause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>How long a link of <c>hive ui</c> can be opened.</summary>
    public TimeSpan BrowserLinkLife { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How long the session of such a link lasts at most.</summary>
    public TimeSpan BrowserSessionLife { get; init; } = TimeSpan.FromHours(12);

    /// <summary>Maximum number of links and sessions on one queen. Administrators may exceed it.</summary>
    public int BrowserSessions { get; init; } = 1_024;

    /// <summary>Maximum number of links and sessions of one user on one queen.</summary>
    public int BrowserSessionsPerUser { get; init; } = 16;

    /// <summary>The time between two samples of the dashboard's charts.</summary>
    public TimeSpan UsageEvery { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Time-out for the response headers of a drone.</summary>
    public TimeSpan DroneTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Maximum size of a webhook's answer.</summary>
    public int WebhookAnswerBytes { get; init; } = 6 * 1024 * 1024;

    /// <summary>Maximum number of connections to one webhook server.</summary>
    public int WebhookConnections { get; init; } = 64;

    /// <summary>
    /// Maximum size of the objects in one request to a conversion webhook. A larger object gets its
    /// own request.
    /// </summary>
    public int ConversionBytes { get; init; } = 1024 * 1024;

    /// <summary>How long a conversion webhook may take for one question, as in Kubernetes.</summary>
    public TimeSpan ConversionTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Maximum number of branches on one queen. Above it, one that is not in use is removed, or the
    /// new one is refused.
    /// </summary>
    public int Branches { get; init; } = 8;

    /// <summary>Maximum number of branches of one user who may plan only because they may write objects.</summary>
    public int BranchesOfGuest { get; init; } = 2;

    /// <summary>
    /// Maximum size of the objects that a branch copies. The memory of all branches together is
    /// bounded by the store's quota.
    /// </summary>
    public long BranchBytes { get; init; } = 256L * 1024 * 1024;

    /// <summary>Time for requests in progress to finish when the server stops. Then they are cancelled.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a stopping server still answers new requests on open connections. Each answer asks the
    /// client to close its HTTP/1.1 connection, so that no request is on its way when the server does it.
    /// </summary>
    public TimeSpan Farewell { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>Time for a client to close a connection that a stopping server has ended.</summary>
    public TimeSpan LingerTime { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>A copy is removed if it was not used for this long.</summary>
    public TimeSpan BranchTimeout { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>A branch counts as in use for this long after its last request.</summary>
    public TimeSpan BranchInUse { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Maximum number of users' questions that are worked on at a time, one for each tenant. The others wait.</summary>
    public int QuestionsAtOnce { get; init; } = 4;

    /// <summary>Further turns for questions, which only administrators can take.</summary>
    public int AdministratorQuestions { get; init; } = 2;

    /// <summary>The answer to a question is cut after this time of work.</summary>
    public TimeSpan QuestionTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The estimated memory of users' large requests in progress. A tenant gets half of it, but always one request.</summary>
    public long WorkBytes { get; init; } = 1L << 30;

    /// <summary>Maximum number of values in a user's body, so that one request fits into <see cref="WorkBytes"/>.</summary>
    public int BodyValues { get; init; } = 1 << 20;

    /// <summary>Maximum number of logins in a minute that the provider does not accept.</summary>
    public int FailedLogins { get; init; } = 300;

    /// <summary>The same for one address. More than one address can have in progress.</summary>
    public int FailedLoginsPerAddress { get; init; } = 20;

    /// <summary>If no majority confirms the state in this time, <c>/hive/v1/why</c> answers from the queen's own state.</summary>
    public TimeSpan WhyMajorityTimeout { get; init; } = TimeSpan.FromSeconds(4);

    /// <summary>A plan stops after this time, and shows what it has found so far.</summary>
    public TimeSpan PlanTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>A plan stops after it has made this many objects, including events.</summary>
    public int PlanObjects { get; init; } = 100_000;

    /// <summary>A time that is further ahead of this queen's clock is in the future.</summary>
    public static readonly TimeSpan ClockDifference = TimeSpan.FromSeconds(5);

    /// <summary>Maximum duration of a watch of a past state, because it keeps old memory of the store alive.</summary>
    public TimeSpan PastWatch { get; init; } = TimeSpan.FromMinutes(1);
}
