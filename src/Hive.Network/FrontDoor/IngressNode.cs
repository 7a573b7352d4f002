using System.Net.Security;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Network.Feed;
using Hive.Network.Ingresses;
using Hive.Network.Ingresses.Guards;
using Hive.Network.Keepers;
using Hive.Network.Services;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;

namespace Hive.Network.FrontDoor;

/// <summary>
/// The Ingress part of a node. Watches Ingresses, runs the proxy with its certificates, and
/// publishes the ports on which it serves.
/// </summary>
internal sealed class IngressNode : IAsyncDisposable
{
    private readonly KubernetesClient _client;
    private readonly NodeNetworkOptions _options;
    private readonly Followed<Ingress> _ingresses;
    private readonly NetworkEvents _events;
    private readonly IngressCertificates _certificates;
    private readonly FollowedSecrets<PasswordSecret> _passwords;
    private readonly IngressWarnings _warnings;
    private readonly AcmeFeed _acme;
    private readonly IngressProxy _proxy;
    private readonly DoorWatch _door;
    private readonly GatewayFeed _gateways;
    private IngressState _state = IngressState.None;
    private IngressTable? _table;
    private HashSet<IngressFlaw> _flaws = [];
    private string? _told, _problem;

    public IngressNode(KubernetesClient client, NodeNetworkOptions options, NetworkEvents events)
    {
        (_client, _options, _events) = (client, options, events);
        _ingresses = new("/apis/networking.k8s.io/v1/ingresses", options.StateFile("ingresses"));
        _certificates = new IngressCertificates(client, options);
        System.Net.IPAddress listenOn = System.Net.IPAddress.IsLoopback(options.Address) ? options.Address : options.AnyAddress;
        _passwords = new(client, options, "passwords", (secret, _) => new PasswordSecret(secret));
        _acme = new AcmeFeed(client, options);
        _gateways = new GatewayFeed(client, options);
        _warnings = new IngressWarnings(client, options, _passwords.Find);
        _proxy = new IngressProxy(listenOn, options.Ingress, CertificateOf, _passwords.Find) { Challenges = AnswerTo };
        _door = new DoorWatch(_proxy, _certificates, options);
    }

    /// <inheritdoc cref="AddressKeeper.Describe"/>
    public Func<NodeProxy, NodeProxy> AddAddresses { get; init; } = proxy => proxy;

    /// <summary>Returns the value of <see cref="NodeHardware.Annotation"/>.</summary>
    public Func<string> Hardware { get; init; } = () => "";

    /// <summary>True once the proxy has got its first routes, and has tried to open its ports.</summary>
    public bool HasStarted { get; private set; }

    public bool IsListening => !_proxy.Open.IsEmpty;

    /// <inheritdoc cref="IngressProxy.HasConnections"/>
    public bool HasConnections => _proxy.HasConnections;

    /// <inheritdoc cref="IngressProxy.ShedConnections"/>
    public void ShedConnections() => _proxy.ShedConnections();

    /// <summary>The loops that watch the Ingresses and warn of their flaws.</summary>
    public BackgroundLoop[] Loops(Action changed)
    {
        _acme.Changed = _gateways.Changed = changed;
        return [.. _ingresses.Loops("ingresses", _client, _options, changed),
            new("ingress-warnings", _warnings.RunAsync), _door.Loop(changed)];
    }

    /// <summary>Applies the current objects. False if something must be tried again.</summary>
    public async Task<bool> ApplyAsync(
        IEnumerable<Service> services, IEnumerable<EndpointSlice> slices, IEnumerable<Node> nodes, IReadOnlySet<string> deadNodes,
        CancellationToken cancellation)
    {
        if (!_ingresses.IsComplete) return true;
        // The leader creates a deleted Service again. No route may vanish meanwhile.
        if (services.FirstOrDefault(IngressState.IsItsService) is { } own) _state = IngressState.Of(own);
        if (await _gateways.ApplyAsync(_state, _ingresses.IsHeard) is not { } gateways) return false;
        _proxy.Routes.External.ClusterRanges = ExternalServers.RangesOf(_options, nodes, services, _state);
        HostHolds holds = await _acme.ApplyAsync(_options.Settings(), hasRoutes: _ingresses.All().Any() || gateways.HasListeners);
        var reach = new EndpointReach(_options.Node, nodes) { DeadNodes = deadNodes };
        IngressTable table = _table = IngressTable.Build(
            _ingresses.All(), services, slices, reach, _options.Settings(), _table, holds, _state, gateways);
        await Task.WhenAll(_certificates.ApplyAsync(table), _passwords.FollowAsync(table.PasswordSecrets));
        string? problem = await _proxy.ApplyAsync(table, cancellation);
        if (problem is not null && problem != _problem)
        {
            _options.Log.IngressPortTaken(problem);
            _events.Warn("IngressPortTaken", $"This node cannot serve Ingresses on all ports ({problem}). Free the port, "
                + "or set \"ingressHttpPort\" and \"ingressHttpsPort\" in the cluster file", component: "hive-ingress");
        }
        _problem = problem;
        _door.Apply(table);
        _proxy.Routes.IsHealthy = _door.FindFault(nodes) == "" && !IsLeaving(slices);
        HasStarted = true;
        // A request without queens would hold up all other changes. Their first list causes another call.
        if (!_ingresses.IsHeard) return problem is null;
        _warnings.Consider(table, nodes.Where(node => node.Name != _options.Node));
        return await TellPortsAsync(string.Join(',', _proxy.Open), _door.FindFault(nodes), cancellation) && problem is null;
    }

    /// <summary>Ends a round of observation. A flaw counts from its second round, because a new Secret needs a moment to arrive.</summary>
    public NodeSight Look()
    {
        HashSet<IngressFlaw> before = _flaws;
        _flaws = [.. _door.AddTo((_table ?? IngressTable.Empty).All.SelectMany(FlawsOf))];
        IngressFlaw[] lasting = [.. _flaws.Where(before.Contains)];
        _warnings.Flaws = lasting.ToLookup(flaw => (flaw.Namespace, flaw.Ingress));
        IngressFlaw[] worstFirst = [.. lasting.OrderBy(IsWarning)];
        return NodeSight.Empty with
        {
            Routes = _proxy.Answers.Close(),
            RejectedPaths = _proxy.Answers.CloseOwnPaths(),
            Calls = _proxy.Answers.SumCalls(),
            Flaws = worstFirst,
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await _certificates.DisposeAsync();
        await _passwords.DisposeAsync();
        await _acme.DisposeAsync();
        await _gateways.DisposeAsync();
    }

    /// <summary>True if the leader prefers other nodes, as after a drain.</summary>
    private bool IsLeaving(IEnumerable<EndpointSlice> slices) => slices
        .Where(slice => ServiceKeys.Of(slice) == $"{IngressState.Namespace}/{IngressState.ServiceName}")
        .SelectMany(slice => slice.Endpoints)
        .Any(endpoint => endpoint.NodeName == _options.Node && endpoint.Conditions.Ready == false);

    private IEnumerable<IngressFlaw> FlawsOf(IngressTable table)
    {
        IngressFlaw? OfPasswords(Ingress ingress, BasicAuth? basic) =>
            basic is null ? null : IngressFlaws.OfPasswords(ingress, basic, _passwords.Find(new(ingress.Namespace, basic.Secret))?.Secret);

        return IngressFlaws.OfCertificates(table.Ingresses.Select(one => one.Ingress), _certificates.FactsOf, _options.Clock.GetUtcNow())
            .Concat(table.Ingresses.Select(one => OfPasswords(one.Ingress, one.Options.Passwords)).OfType<IngressFlaw>())
            .Concat(table.Conflicts);
    }

    private static bool IsWarning(IngressFlaw flaw) =>
        flaw.Kind is FlawKind.CertificateExpiring or FlawKind.RouteRepeated or FlawKind.CertificateBorrowed;

    private string? AnswerTo(string token) => token == ListenerWatch.Token ? "" : _acme.AnswerTo(token);

    private SslStreamCertificateContext CertificateOf(HostAt host)
    {
        SslStreamCertificateContext found = _certificates.Find(host);
        _proxy.Answers.CountHandshake(host, hasCertificate: !_certificates.IsStandIn(found));
        return found;
    }

    /// <summary>
    /// Sets the node's annotations. With a port and no fault, the control plane shows this node's
    /// address in the status of Ingresses.
    /// </summary>
    private async Task<bool> TellPortsAsync(string ports, string fault, CancellationToken cancellation)
    {
        string state = HiveIngress.FaultText(ports, fault);
        string? proxy = ports.Length == 0 ? null : AddAddresses(new(_options.Ingress.Http, _options.Ingress.Https, "")).ToString();
        string hardware = Hardware();
        if (state + proxy + hardware == _told) return true;
        var annotations = new JsonObject
        {
            [HiveIngress.PortsAnnotation] = ports.Length == 0 ? null : ports,
            [HiveIngress.GuardsAnnotation] = ports.Length == 0 ? null : "true",
            [NodeProxy.Annotation] = proxy,
            [NodeHardware.Annotation] = hardware,
            [HiveIngress.FaultAnnotation] = fault.Length == 0 ? null : state,
        };
        ApiAnswer answer = await _client.PatchAsync(
            $"/api/v1/nodes/{_options.Node}", new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } },
            KubernetesClient.MergePatch, cancellation);
        if (answer.Ok) _told = state + proxy + hardware;
        return answer.Ok;
    }
}
