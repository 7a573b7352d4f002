using Hive.Admission;
using Hive.Api.Admission;
using Hive.Api.Aggregation;
using Hive.Api.Authorization.Bootstrap;
using Hive.Api.Authorization;
using Hive.Api.Authorization.Rbac;
using Hive.Api.Discovery;
using Hive.Api.Drones;
using Hive.Api.Fairness;
using Hive.Api.Health;
using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.OpenApi;
using Hive.Api.Rollbacks;
using Hive.Api.Storage;
using Hive.Api.Subresources;
using Hive.Api.Subresources.Proxy;
using Hive.Api.Tunnels;
using Hive.Api.Verbs;
using Hive.Api.Watch;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Queen;
using Microsoft.Extensions.Logging;

namespace Hive.Api;

/// <summary>
/// Serves the objects of one state: the cluster, a branch or the past. It starts no work of its own,
/// so a read of the past can build one for a single request.
/// </summary>
internal sealed class ObjectServer : IDisposable
{
    private readonly Published<AccessPolicy> _policy;
    private readonly WebhookClient _webhooks;
    private readonly ProxySubresource _proxy;
    private readonly ExtensionServers _extensions;
    private readonly ExtensionClient _extensionClient;
    private readonly PodsByNode _pods;
    private readonly OutlineChanges _outlines;
    private readonly RevisionJumps _jumps;

    public ObjectServer(IQueen queen, ApiServerOptions options)
    {
        (Queen, Options) = (queen, options);
        ApiLimits limits = options.Limits;
        TimeProvider time = options.Time;
        Log = options.Log.CreateLogger("Hive.Api");
        Dialer = new DroneDialer(options.Tls, limits) { Epoch = () => queen.Status.Epoch };
        Storage = new ObjectStorage(queen, limits, options.Storage, options.Objects);
        Store = new StoreClient(queen, limits, time);
        Served = new ServedResources(queen, Storage, establishes: queen is BranchQueen);
        Credentials = new CredentialSources(Storage, Store, options, Log);
        _policy = StoredPolicy.Publish(queen, Storage);
        var nodes = new NodeRestriction(new StoredNodeWorld(Storage, Served));
        Authorizer = new Authorizer(nodes, _policy, options.AnonymousTasksFromLoopback);

        var routes = new ProxyRoutes(Storage, Store);
        _webhooks = new WebhookClient(routes, Dialer, limits);
        bool isCopy = options.WebhooksOfCluster is not null;
        AskWebhook ask = options.WebhooksOfCluster ?? _webhooks.AskAsync;
        var objects = new VersionedObjects(Storage, ask, Store.Identifiers, limits);
        AdmissionChain admission = AdmissionOfRequests();
        var webhooks = new WebhookAdmission(admission, ask, objects, Authorizer, isCopy && !options.IsTransaction);
        var reviews = new RequestReviews(Storage, Store, webhooks, time);
        var turns = new WriteTurns(Storage, admission, () => queen.Status.Members.Length > 1, limits, time);
        Reviews = new ControllerReviews(Storage, new WebhookAdmission(StandardAdmission(), ask, objects, Authorizer, isCopy));
        Writer = new ObjectWriter(Storage, objects, Store, webhooks, new FieldOwners(objects, time),
            new EventLeases(Store, time), turns, limits, time, isCopy ? null : new StoreShares(queen, Served, Authorizer));
        Remover = new ObjectRemover(Storage, objects, Store, Writer, limits, time);

        var negotiation = new ContentNegotiation(limits, time);
        ResourceMetrics = new ResourceMetrics(Storage, Dialer, negotiation, limits, time);
        Health = new HealthEndpoint(queen, options.Version, Paths);
        _pods = new PodsByNode(queen);
        _outlines = new OutlineChanges(queen.Store, Storage);
        _jumps = new RevisionJumps(queen);
        _proxy = new ProxySubresource(routes, reviews, Dialer);
        _extensions = new ExtensionServers(queen, Storage);
        _extensionClient = new ExtensionClient(routes, Dialer, options.Tls);
        Endpoints =
        [
            Health,
            new SessionGuard(Storage, Store),
            new AggregationEndpoint(_extensions, _extensionClient),
            new NodeProxyEndpoint(Storage, Store, reviews, Dialer, limits),
            new DnsForwardEndpoint(Storage, Store, reviews, new DroneTunnel(Dialer, limits)),
            Resources(objects, reviews, negotiation),
            new DiscoveryEndpoint(Served, _extensions, options.Listen.ToString, limits),
            new OpenApiEndpoint(Served, _extensions, limits),
        ];
    }

    public IQueen Queen { get; }
    public ApiServerOptions Options { get; }
    public ILogger Log { get; }
    public DroneDialer Dialer { get; }
    public ObjectStorage Storage { get; }
    public StoreClient Store { get; }
    public CredentialSources Credentials { get; }
    public Authorizer Authorizer { get; }
    public ObjectWriter Writer { get; }
    public ObjectRemover Remover { get; }
    public ResourceMetrics ResourceMetrics { get; }
    public HealthEndpoint Health { get; }

    /// <summary>The resources that this server knows.</summary>
    public ServedResources Served { get; }

    /// <summary>Calls webhooks for objects that controllers create.</summary>
    public ControllerReviews Reviews { get; }

    /// <summary>For callers whose permissions have already been checked.</summary>
    public IReadOnlyList<IEndpoint> Endpoints { get; }

    /// <summary>For the server of a branch or a past state, which has other revisions than this one.</summary>
    public ApiServerOptions OptionsOfCopies => Options with { Objects = null, WebhooksOfCluster = _webhooks.AskAsync };

    /// <summary>Only the server of the cluster itself runs these.</summary>
    public BackgroundLoop[] Loops() =>
    [
        new("pod-index", _pods.RunAsync),
        new("node-outlines", _outlines.RunAsync),
        new("revision-jumps", _jumps.RunAsync),
        new("default-roles", new SystemRoles(Storage, Writer).RunAsync),
        new("extension-servers", new ExtensionMonitor(Queen, _extensions, _extensionClient, Writer, Options.Limits, Options.Time).RunAsync),
        new("extension-authentication", new ExtensionAuthentication(Storage, Writer, Options.Tls, Options.Signer).RunAsync),
    ];

    public void Dispose()
    {
        _jumps.Dispose();
        _proxy.Dispose();
        _extensionClient.Dispose();
        _extensions.Dispose();
        _webhooks.Dispose();
        Credentials.Dispose();
        Dialer.Dispose();
        _policy.Dispose();
        Served.Dispose();
    }

    private AdmissionChain StandardAdmission() => AdmissionChain.Standard(new ServiceNetwork(Options.ServiceRanges));

    private AdmissionChain AdmissionOfRequests()
    {
        IAdmissionRule[] rights =
        [
            new NodeWrites(),
            new RoleEscalation(Authorizer, _policy),
            new SigningRequests(Authorizer),
            new BackupHookRights(Authorizer),
            .. Options.Features?.AdmissionRules(Authorizer) ?? [],
        ];
        return StandardAdmission()
            .Behind(new TokenSecrets(Credentials.Tokens, () => Options.Signer.AuthorityPem))
            .Behind(rights)
            .Behind(new FeatureLevels(Queen))
            .BehindCheck(new NodeRequests());
    }

    private ResourceEndpoint Resources(VersionedObjects objects, RequestReviews reviews, ContentNegotiation negotiation)
    {
        ApiLimits limits = Options.Limits;
        TimeProvider time = Options.Time;
        var lister = new ObjectLister(Storage, objects, Store, _pods, limits, time);
        var patches = new PatchApplication();
        var creation = new CreationCheck(Authorizer);
        var update = new UpdateVerb(Writer, creation, negotiation);
        var apply = new ApplyVerb(Writer, creation, negotiation, time, limits);
        var pods = new PodLocator(Storage, Store);
        var tunnel = new DroneTunnel(Dialer, limits);
        return new ResourceEndpoint(
            Served, Store,
            new ReadVerbs(objects, lister, negotiation),
            new CreateVerb(Writer, negotiation),
            update,
            new PatchVerb(Writer, patches, apply, negotiation),
            new DeleteVerb(Remover, negotiation, limits),
            new DeleteCollectionVerb(lister, Remover, negotiation),
            new WatchVerb(
                Queen, Served, objects, lister, _pods, _outlines, new WatchFrames(negotiation, limits), Store, _jumps, limits, time),
            new PodSubresources(Writer, reviews, Remover, new EvictionBudgets(Storage, Store, Writer, time), limits, time),
            new ScaleSubresource(objects, Store, Writer, negotiation, patches, apply),
            new TokenSubresource(Storage, Store, Credentials.Tokens, reviews, Authorizer, negotiation, time),
            new PodLog(pods, Dialer, tunnel, new MergedLog(Storage, Store, Dialer, limits), limits),
            new PodStreams(pods, reviews, tunnel),
            _proxy,
            new Reviews(Authorizer, _policy, Credentials.Authenticator, negotiation, time),
            new NamespaceFinalize(update),
            ResourceMetrics);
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
