using Hive.Api.Auditing;
using Hive.Api.Authentication;
using Hive.Api.Authentication.Oidc;
using Hive.Api.Branches;
using Hive.Api.Certificates;
using Hive.Api.Dashboard;
using Hive.Api.Drones;
using Hive.Api.Encryption;
using Hive.Api.Fairness;
using Hive.Api.History;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Metrics;
using Hive.Api.Queens;
using Hive.Api.Rollbacks;
using Hive.Api.Settings;
using Hive.Api.Storage;
using Hive.Api.Tasks;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;

namespace Hive.Api;

/// <summary>
/// The server of the cluster itself. It puts the <see cref="ObjectServer"/>, the endpoints for members,
/// logins and copies, and the <see cref="FeatureSet"/> behind one pipeline.
/// </summary>
internal sealed class ApiComposition : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly ObjectServer _server;
    private readonly FeatureRegistry _features;
    private readonly PolicyState _networkPolicies;
    private readonly BranchTable _branches;
    private LoopGroup? _loops;

    public ApiComposition(IQueen queen, ApiServerOptions options)
    {
        _server = new ObjectServer(queen, options);
        _networkPolicies = new PolicyState(queen, Storage, ServiceRange.Dns(options.ServiceRanges.Primary));
        _branches = new BranchTable(queen, _server.OptionsOfCopies);
        _features = new FeatureRegistry
        {
            Branches = _branches,
            Sights = new NodeSights(Storage, Time),
            LaterEpochs = new LaterEpochs(Time),
            Timeline = new TimelineReader(options.Timeline, options.Storage),
        };
        options.Features?.Register(_server, _features);

        var metrics = new RequestMetrics(_server.Served, [.. options.MetricsSources, .. _features.Metrics]);
        var shares = new FairShares(_server.Authorizer, Limits, Time);
        IEndpoint[] endpoints =
        [
            .. _server.Endpoints,
            metrics,
            .. _features.Endpoints,
            .. EndpointsForUsers(),
            .. EndpointsForMembers(shares),
            new NotFoundEndpoint(_server.Health.Paths),
        ];
        var versions = new VersionEndpoint(_server.Served, Storage, Store, options.Timeline);
        var copies = new CopyEndpoint(queen, _server.OptionsOfCopies, _branches, versions, endpoints);
        Auditor? auditor = options.Audit is { } file ? new Auditor(file, options.AuditPolicy, Time, _server.Log) : null;
        var history = new HistoryGate(queen, Store, _features.LaterEpochs);
        Pipeline = new Pipeline(Credentials.Authenticator, new Impersonation(_server.Authorizer), shares, _server.Authorizer, Store, queen,
            copies, endpoints, _server.Served, Limits, history, metrics, auditor, Time, _server.Log, _stopping.Token);
    }

    public Pipeline Pipeline { get; }

    /// <inheritdoc cref="ObjectServer.Reviews"/>
    public ControllerReviews Reviews => _server.Reviews;

    private IQueen Queen => _server.Queen;
    private ApiServerOptions Options => _server.Options;
    private ObjectStorage Storage => _server.Storage;
    private StoreClient Store => _server.Store;
    private CredentialSources Credentials => _server.Credentials;
    private ApiLimits Limits => Options.Limits;
    private TimeProvider Time => Options.Time;

    /// <summary>Starts the background work.</summary>
    public void Start() => _loops = Options.Loops.Start(
    [
        .. _server.Loops(),
        Queen.InEachLeadership("history-branch", new BranchKeeper(Queen, Storage, Store, Options.Listen).LeadAsync),
        Queen.WhileLeading("tasks", new TaskDispatcher(Queen, Storage, _server.Dialer, Limits, Time, _server.Log).LeadAsync),
        Queen.WhileLeading("absent-drones", new AbsenceWatch(Queen, Storage, Store, AbsenceWatch.AnswersAsync, Time).LeadAsync),
        Queen.WhileLeading("successor-calls",
            (_, run) => new SuccessorCalls(Queen, Options.Listen, Storage, _server.Dialer, _server.Log).LeadAsync(run)),
        new("signing-requests", new CertificateIssuer(Queen, Storage, _server.Writer, Options.Signer, Time).RunAsync),
        new("branch-expiry", _branches.RunAsync),
        .. Options.Timeline is { } timeline ? new CrashLines(timeline, Storage, _server.Dialer).Loops : [],
        .. _features.Loops,
    ]);

    /// <summary>Ends the background work, watches and sessions. Other requests go on.</summary>
    public async Task EndStreamsAsync()
    {
        await _stopping.CancelAsync();
        if (_loops is not null) await _loops.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await EndStreamsAsync();
        foreach (IDisposable part in _features.Owned) part.Dispose();
        _branches.Dispose();
        _networkPolicies.Dispose();
        _server.Dispose();
        _stopping.Dispose();
    }

    private IEndpoint[] EndpointsForUsers() =>
    [
        new LoginEndpoint(Credentials.People, Storage, Limits, Time),
        new SessionEndpoint(Credentials.Browsers),
        new IssuerEndpoint(Credentials.Tokens, Limits),
        new DashboardEndpoint(),
        new EditorEndpoint(Limits),
        new DashboardData(Queen, Limits),
        new DifferenceEndpoint(),
        new TimelineEndpoint(Queen, Storage, Options.Timeline, _features.Timeline, _server.Authorizer, Time),
        new UndoEndpoint(Queen, Storage, Store, _server.Served, _server.Authorizer, Options.Timeline, Options.Limits, Options.Storage),
        new EncryptionEndpoint(Queen, Options.Storage, Options.KeyFile, new SecretRewriter(Store, Options.Storage), Options.Timeline),
        new SettingsEndpoint(Store, Storage, _server.Served, Limits, ServiceRange.Dns(Options.ServiceRanges.Primary)),
        new TaskEndpoint(Queen, Store, Limits, Time),
    ];

    /// <summary>The last one answers all remaining paths below <c>/hive/v1</c>.</summary>
    private IEndpoint[] EndpointsForMembers(FairShares shares)
    {
        var sessions = new Sessions(Queen, Storage, Store, Limits)
        {
            Observe = task => Options.Loops.Observe("sessions", task),
            AddNews = plain => _features.RenewalNews.Aggregate(plain, (answer, add) => add(answer)),
        };
        var statuses = new StatusBatches(Storage, Store, Limits);
        var signing = new NodeSigning(Queen, Options.Signer, Options.QueenUrls, Options.ClusterFile, sessions, Credentials.Removed);
        var forks = new ForkReports(Queen, Storage, Store, Limits);
        var policies = new PolicyFeed(_networkPolicies, Store, Limits, Time);
        return
        [
            new RecordsEndpoint(Options.Timeline, Limits),
            new QueenJoinEndpoint(Queen, Storage, Store, Credentials.Bootstrap, Options.GrantQueen),
            new ImageEndpoint(Storage, Store, new ImageRecords(Queen, Storage, Store, _server.Writer, _server.Authorizer), _server.Dialer),
            new TunnelEndpoint(Storage, Store),
            _server.Dialer.Callbacks,
            new DroneEndpoint(sessions, statuses, signing, Credentials.Removed, policies, shares, _features.Sights, forks),
        ];
    }
}
