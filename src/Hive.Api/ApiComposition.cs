using Hive.Admission;
using Hive.Api.Acme;
using Hive.Api.Admission;
using Hive.Api.Aggregation;
using Hive.Api.Alerts;
using Hive.Api.Auditing;
using Hive.Api.Authentication;
using Hive.Api.Authentication.Oidc;
using Hive.Api.Authorization;
using Hive.Api.Authorization.Rbac;
using Hive.Api.Branches;
using Hive.Api.Certificates;
using Hive.Api.Dashboard;
using Hive.Api.Diagnoses;
using Hive.Api.Discovery;
using Hive.Api.Drones;
using Hive.Api.Encryption;
using Hive.Api.Fairness;
using Hive.Api.Health;
using Hive.Api.History;
using Hive.Api.Http;
using Hive.Api.Metrics;
using Hive.Api.OpenApi;
using Hive.Api.Queens;
using Hive.Api.Settings;
using Hive.Api.Storage;
using Hive.Api.Subresources;
using Hive.Api.Subresources.Proxy;
using Hive.Api.Tasks;
using Hive.Api.Upgrades;
using Hive.Api.Usage;
using Hive.Api.Verbs;
using Hive.Api.Watch;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Queen;
using Microsoft.Extensions.Logging;

namespace Hive.Api;

/// <summary>Creates the parts of the API server, and owns its background work.</summary>
internal sealed class ApiComposition : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly DroneDialer _dialer;
    private readonly WebhookClient _webhooks;
    private readonly IdTokens _people;
    private readonly QueenProbe _queens;
    private readonly ProxySubresource _proxy;
    private readonly ResourceMetrics _resourceMetrics;
    private readonly ExtensionServers _extensions;
    private readonly ExtensionClient _extensionClient;
    private readonly (string Name, Func<CancellationToken, Task> RunAsync)[] _work;
    private readonly Published<AccessPolicy> _policy;
    private readonly PolicyState _networkPolicies;
    private readonly ServedResources _served;
    private readonly ILogger _log;
    private readonly BranchTable _branches;
    private Task _background = Task.CompletedTask;

    public ApiComposition(IQueen queen, ApiServerOptions options)
    {
        ApiLimits limits = options.Limits;
        TimeProvider time = options.Time;
        _log = options.Log.CreateLogger("Hive.Api");
        _dialer = new DroneDialer(options.Tls, limits);
        var storage = new ObjectStorage(queen, limits, options.Storage, options.Objects);
        var store = new StoreClient(queen, limits, time);
        var timeline = new TimelineReader(options.Timeline, options.Storage);
        var tokens = ServiceAccountTokens.OfCluster(options.ServiceAccountKey);
        var bootstrap = new BootstrapTokens(storage, store, time);
        var removed = new RemovedNodes(storage, store, time);
        _people = new IdTokens(time, _log);
        var browsers = new BrowserSessions(limits, time);
        _queens = new QueenProbe(queen, options.Tls, limits, time);
        var authenticator = new Authenticator(new ClientCertificates(options.Tls.Trust, limits, time), tokens, bootstrap,
            removed, storage, store, _people, browsers, time);
        _policy = StoredPolicy.Publish(queen, storage);
        _networkPolicies = new PolicyState(queen, storage, ServiceRange.Dns(options.ServiceRanges.Primary));
        _served = new ServedResources(queen, storage, establishes: queen is BranchQueen);
        var authorizer = new Authorizer(new NodeRestriction(new StoredNodeWorld(storage)), _policy, options.AnonymousTasksFromLoopback);
        var negotiation = new ContentNegotiation(limits, time);
        var sessions = new Sessions(queen, storage, store, limits);
        var health = new HealthEndpoint(queen, options, Paths);
        AdmissionChain admission = AdmissionChain.Standard(new ServiceNetwork(options.ServiceRanges))
            .Behind(new TokenSecrets(tokens, options.Signer.AuthorityPem))
            .Behind(new NodeWrites(), new RoleEscalation(authorizer, _policy), new SigningRequests(authorizer),
                new BackupHookRights(authorizer), new ReceiverRights(authorizer), new AcmeRights(authorizer))
            .Behind(new FeatureLevels(queen))
            .BehindCheck(new NodeRequests());
        _resourceMetrics = new ResourceMetrics(storage, _dialer, negotiation, limits, time);
        var usage = new UsageRecorder(storage, _resourceMetrics, limits, time);
        var routes = new ProxyRoutes(storage, store);
        _webhooks = new WebhookClient(routes, _dialer, limits);
        bool isCopy = options.WebhooksOfCluster is not null;
        AskWebhook ask = options.WebhooksOfCluster ?? _webhooks.AskAsync;
        // The server of a branch or a past state has no copies of its own, and other revisions than the cluster.
        ApiServerOptions ofCopies = options with { Rehearsals = null, Objects = null, UpgradeFolder = null, WebhooksOfCluster = ask };
        _branches = new BranchTable(queen, ofCopies);
        var objects = new VersionedObjects(storage, ask, store.Identifiers, limits);
        var pods = new PodsByNode(queen);
        var outlines = new OutlineChanges(queen.Store, storage);
        var lister = new ObjectLister(storage, objects, store, pods, limits, time);
        Reviews = new ControllerReviews(storage,
            new WebhookAdmission(AdmissionChain.Standard(new ServiceNetwork(options.ServiceRanges)), ask, objects, authorizer, isCopy));
        var webhooks = new WebhookAdmission(admission, ask, objects, authorizer, isCopy && !options.IsTransaction);
        var reviews = new RequestReviews(storage, store, webhooks, time);
        var turns = new WriteTurns(storage, admission, () => queen.Status.Members.Length > 1, limits, time);
        var writer = new ObjectWriter(storage, objects, store, webhooks, new FieldOwners(objects, time),
            new EventLeases(store, time), turns, limits, time, isCopy ? null : new StoreShares(queen, _served, authorizer));
        _proxy = new ProxySubresource(routes, reviews, _dialer);
        _extensions = new ExtensionServers(queen, storage);
        _extensionClient = new ExtensionClient(routes, _dialer, options.Tls);
        var troubles = new TroubleReports(storage, _served, authorizer, timeline, ServiceRange.Dns(options.ServiceRanges.Primary), time)
        {
            Versions = new EarlierVersions(options.Timeline, options.Storage),
        };
        var machines = new MachineFigures(queen, storage, _queens, _dialer, options);
        var upgrades = new UpgradeRecords(queen, store, storage, _queens, options);
        var programs = new ProgramShelf(queen, store, upgrades, options);
        var survey = new ClusterSurvey(queen, _queens, machines, _served, authorizer, upgrades, options);
        var alertRecords = new AlertRecords(store, options.Storage);
        var courier = new Courier(options.ClusterName, time);
        var alerts = new AlertKeeper(queen, alertRecords, troubles, survey, courier, time, _log);
        _work =
        [
            ("task dispatcher", new TaskDispatcher(queen, storage, _dialer, limits, time, _log).RunAsync),
            ("monitor of extension servers", new ExtensionMonitor(queen, _extensions, _extensionClient, writer, limits, time).RunAsync),
            ("authentication of extension servers",
                new ExtensionAuthentication(storage, writer, options.Tls, options.Signer.AuthorityPem).RunAsync),
            ("default roles of kube-system", new SystemRoles(storage, writer).RunAsync),
            ("last lines of crashes",
                stop => options.Timeline is { } keeper ? new CrashLines(keeper, storage, _dialer).RunAsync(stop) : Task.CompletedTask),
            ("watch of absent drones", new AbsenceWatch(queen, storage, store, AbsenceWatch.AnswersAsync, time).RunAsync),
            ("keeper of alerts", stop => options.AlertFile is { } path ? alerts.RunAsync(path, stop) : Task.CompletedTask),
            ("keeper of certificates", new AcmeKeeper(queen, storage, store, new TlsSecrets(storage, _served, writer),
                new SelfCheck(storage, options.IngressHttpPort), options.CertificateRound, time, _log).RunAsync),
            ("expiry of branches", _branches.RunAsync),
            ("keeper of an upgrade's programs", programs.RunAsync),
            ("recorder of usage", usage.RunAsync),
            ("index of pods by node", pods.RunAsync),
            ("changes of node outlines", outlines.RunAsync),
            ("certificate issuer", new CertificateIssuer(queen, storage, writer, options.Signer, time).RunAsync),
            ("removal of expired volumes", new VolumeReaper(queen, storage, store,
                new ObjectRemover(storage, objects, store, writer, limits, time), VolumeReaper.Through(_dialer), time, _log).RunAsync),
        ];
        var metrics = new RequestMetrics(_served, [.. options.MetricsSources, alerts]);
        var shares = new FairShares(authorizer, limits, time);
        IEndpoint[] endpoints =
        [
            health,
            metrics,
            new SessionGuard(storage, store),
            new AggregationEndpoint(_extensions, _extensionClient),
            new NodeProxyEndpoint(storage, store, reviews, _dialer, limits),
            Resources(queen, options, storage, objects, store, reviews, writer, lister, pods, outlines, negotiation, tokens, authorizer,
                authenticator),
            new DiscoveryEndpoint(_served, _extensions, () => options.Listen.ToString(), limits),
            new OpenApiEndpoint(_served, _extensions, limits),
            new LoginEndpoint(_people, storage, limits, time),
            new DashboardEndpoint(),
            new EditorEndpoint(limits),
            new UsageEndpoint(usage, storage, authorizer),
            new DashboardData(queen, limits),
            new TimelineEndpoint(queen, options.Timeline, timeline, authorizer, time),
            new UndoEndpoint(queen, storage, store, _served, authorizer, options),
            new RecordsEndpoint(options.Timeline, limits),
            new WhyEndpoint(troubles, survey, store, limits, time),
            new DifferenceEndpoint(),
            new SessionEndpoint(browsers),
            new QueensEndpoint(queen, _queens, authorizer),
            new FactsEndpoint(survey),
            new AlertEndpoint(store, alertRecords, courier, limits, time),
            new QueenJoinEndpoint(queen, storage, store, bootstrap, options.GrantQueen),
            new UpgradeEndpoint(queen, upgrades, programs, options),
            new ImageEndpoint(storage, store, _dialer),
            new TunnelEndpoint(storage, store),
            _dialer.Callbacks,
            new VolumeEndpoint(storage, store, _dialer),
            new EncryptionEndpoint(queen, options.Storage, options.KeyFile, new SecretRewriter(store, options.Storage), options.Timeline),
            new SettingsEndpoint(store, limits, ServiceRange.Dns(options.ServiceRanges.Primary)),
            new DroneEndpoint(sessions, new StatusBatches(storage, store, limits), new NodeSigning(queen, options, sessions, removed),
                removed, new PolicyFeed(_networkPolicies, store, limits, time), shares, troubles.Sights),
            new TaskEndpoint(queen, store, limits, time),
            .. options.Rehearsals is { } rehearsals
                ? [new BranchEndpoint(queen, store, _branches, rehearsals, authorizer, troubles.Sights, options)]
                : Array.Empty<IEndpoint>(),
            new IssuerEndpoint(tokens, limits),
            new NotFoundEndpoint(health.Paths),
        ];
        Endpoints = endpoints;
        Pipeline = new Pipeline(authenticator, new Impersonation(authorizer), shares, authorizer, store, queen,
            new CopyEndpoint(queen, ofCopies, _branches, new VersionEndpoint(_served, storage, store, options.Timeline), endpoints),
            endpoints, _served, limits, metrics,
            options.Audit is { } file ? new Auditor(file, options.AuditPolicy, time, _log) : null, time, _log, _stopping.Token);
    }

    public Pipeline Pipeline { get; }

    /// <summary>Calls webhooks for objects that controllers create.</summary>
    public ControllerReviews Reviews { get; }

    /// <summary>The resources that this server knows.</summary>
    public ServedResources Served => _served;

    /// <summary>All endpoints, for callers whose permissions have already been checked.</summary>
    public IReadOnlyList<IEndpoint> Endpoints { get; }

    /// <summary>Starts the background work.</summary>
    public void Start() =>
        _background = Task.WhenAll(_work.Select(work => Task.Run(() => RunAsync(work.Name, work.RunAsync, _stopping.Token))));

    /// <summary>Ends the background work, watches and sessions. Other requests go on.</summary>
    public async Task EndStreamsAsync()
    {
        await _stopping.CancelAsync();
        await _background;
    }

    public async ValueTask DisposeAsync()
    {
        await EndStreamsAsync();
        await _branches.DisposeAsync();
        _proxy.Dispose();
        _extensionClient.Dispose();
        _extensions.Dispose();
        _webhooks.Dispose();
        _people.Dispose();
        _queens.Dispose();
        _dialer.Dispose();
        _policy.Dispose();
        _networkPolicies.Dispose();
        _served.Dispose();
        _stopping.Dispose();
    }

    private ResourceEndpoint Resources(
        IQueen queen, ApiServerOptions options, ObjectStorage storage, VersionedObjects objects, StoreClient store, RequestReviews reviews,
        ObjectWriter writer, ObjectLister lister, PodsByNode podsByNode, OutlineChanges outlines, ContentNegotiation negotiation,
        ServiceAccountTokens tokens, Authorizer authorizer, Authenticator authenticator)
    {
        ApiLimits limits = options.Limits;
        TimeProvider time = options.Time;
        var remover = new ObjectRemover(storage, objects, store, writer, limits, time);
        var patches = new PatchApplication();
        var creation = new CreationCheck(authorizer);
        var update = new UpdateVerb(writer, creation, negotiation);
        var apply = new ApplyVerb(writer, creation, negotiation, time, limits);
        var pods = new PodLocator(storage, store);
        var tunnel = new DroneTunnel(_dialer, limits);
        return new ResourceEndpoint(
            _served, store,
            new ReadVerbs(objects, lister, negotiation),
            new CreateVerb(writer, negotiation),
            update,
            new PatchVerb(writer, patches, apply, negotiation),
            new DeleteVerb(remover, negotiation, limits),
            new DeleteCollectionVerb(lister, remover, negotiation),
            new WatchVerb(queen, _served, objects, lister, podsByNode, outlines, new WatchFrames(negotiation, limits), limits, time),
            new PodSubresources(writer, reviews, remover, new EvictionBudgets(storage, store, writer, time), limits, time),
            new ScaleSubresource(objects, store, writer, negotiation, patches, apply),
            new TokenSubresource(storage, store, tokens, reviews, authorizer, negotiation, time),
            new PodLog(pods, _dialer, tunnel, limits),
            new PodStreams(pods, reviews, tunnel),
            _proxy,
            new Reviews(authorizer, _policy, authenticator, negotiation, time),
            new NamespaceFinalize(update),
            _resourceMetrics);
    }

    private static readonly TimeSpan RestartAfter = TimeSpan.FromSeconds(1);

    /// <summary>Runs one background loop until the API server stops.</summary>
    private async Task RunAsync(string name, Func<CancellationToken, Task> run, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                await run(cancellation);
                return;
            }
            catch (OperationCanceledException)
            {
                // The API server or its queen is stopping, so this member will not lead again.
                _log.LogDebug("the {Name} stops", name);
                return;
            }
            catch (Exception bug)
            {
                // All state is in the store, so a restarted loop can continue.
                _log.LogError(bug, "The {Name} failed and is started again", name);
                await Task.Delay(RestartAfter, CancellationToken.None);
            }
        }
    }

    private static IEnumerable<string> Paths()
    {
        IEnumerable<string> groups = KindCatalog.BuiltIn.Groups.Where(group => group.Length > 0)
            .SelectMany(group => KindCatalog.BuiltIn.Versions(group).Select(version => $"/apis/{group}/{version}")
                .Prepend($"/apis/{group}"));
        return ["/.well-known/openid-configuration", "/api", "/api/v1", "/apis", .. groups, "/healthz", "/livez", "/openapi/v2",
            "/openapi/v3", "/openid/v1/jwks", "/readyz", "/submit_task", "/version"];
    }
}
