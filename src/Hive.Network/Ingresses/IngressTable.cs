using System.Collections.Immutable;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Hive.Network.Feed;
using Hive.Network.Services;
using Hive.Objects;
using Microsoft.AspNetCore.Http;

namespace Hive.Network.Ingresses;

/// <summary>
/// The routes of all Ingresses and HTTPRoutes that Hive serves at one moment. If two define the same
/// host and path, the older one wins. Pure.
/// </summary>
public sealed class IngressTable
{
    private readonly ImmutableSortedDictionary<string, ImmutableArray<IngressRoute>> _hosts;

    private IngressTable(ImmutableSortedDictionary<string, ImmutableArray<IngressRoute>> hosts) => _hosts = hosts;

    public static IngressTable Empty { get; } =
        new(ImmutableSortedDictionary.Create<string, ImmutableArray<IngressRoute>>(StringComparer.Ordinal));

    /// <summary>Certificates by host, without duplicates.</summary>
    public ImmutableArray<IngressSecret> Secrets { get; private init; } = [];

    /// <summary>True if there is no route and no listener of a Gateway.</summary>
    public bool IsEmpty => _hosts.IsEmpty && !HasListeners && Private.IsEmpty;

    /// <summary>The address of the private Gateways whose routes this table has. Empty for the table of all other addresses.</summary>
    internal string Entrance { get; private init; } = "";

    /// <summary>The tables of private Gateways. No other table has their routes and certificates.</summary>
    internal ImmutableDictionary<IPAddress, IngressTable> Private { get; private init; } = [];

    /// <summary>This table and those of private Gateways.</summary>
    internal IEnumerable<IngressTable> All => Private.Values.Prepend(this);

    internal ImmutableArray<(Ingress Ingress, IngressOptions Options)> Ingresses { get; private init; } = [];

    internal IEnumerable<IngressRoute> Routes => _hosts.Values.SelectMany(routes => routes);

    internal IngressFlaw[] Conflicts => field ??= [.. IngressFlaws.OfRoutes(Ingresses)
        .Concat(SharedHosts.Among(Ingresses.Select(one => one.Ingress), Grants, Holds))
        .DistinctBy(flaw => flaw with { Text = "" })];

    internal ImmutableArray<IPNetwork> TrustedProxies { get; private init; } = [];

    internal IEnumerable<SecretName> PasswordSecrets => Ingresses.Where(one => one.Options.Passwords is not null)
        .Select(one => new SecretName(one.Ingress.Metadata.Namespace, one.Options.Passwords!.Secret));

    private HashSet<string> PatternHosts => field ??= [.. Routes.Where(route => route.Pattern is not null).Select(route => route.Host)];

    /// <summary>By namespace and Service, so that one namespace's routes cost the requests of others nothing.</summary>
    private ILookup<(string, string), IngressRoute> LooseGuards =>
        field ??= Routes.Where(route => route.GuardsLongerNames).ToLookup(route => (route.Namespace, route.Service));

    private bool HasListeners { get; init; }

    private Dictionary<string, StrongBox<uint>> Turns { get; init; } = [];

    /// <summary>The Ingresses of further classes. Their resolved forms must stay the same objects, or they are parsed again.</summary>
    private ConditionalWeakTable<Ingress, Ingress> Resolved { get; init; } = [];

    private IEnumerable<NameGrant> Grants { get; init; } = [];

    private HostHolds Holds { get; init; } = HostHolds.None;

    /// <summary>Without Hive's own orders, another issuer may serve a host whose hold has not lapsed yet.</summary>
    private bool GuardsChallenges { get; init; }

    private ImmutableArray<ParsedIngress> Parsed { get; init; } = [];

    /// <summary>An Ingress that is refused keeps its routes, so that no other route gets their requests.</summary>
    public static IngressTable Build(
        IEnumerable<Ingress> ingresses, IEnumerable<Service> services, IEnumerable<EndpointSlice> slices, EndpointReach reach,
        ClusterSettings? settings = null, IngressTable? previous = null, HostHolds? holds = null,
        IngressState? state = null, GatewayRoutes? gateways = null)
    {
        gateways ??= GatewayRoutes.None;
        ConditionalWeakTable<Ingress, Ingress> resolved = previous?.Resolved ?? [];
        Ingress Resolve(Ingress stored) =>
            state?.Resolve(stored) is { } own && !ReferenceEquals(own, stored) ? resolved.GetOrAdd(stored, own) : stored;

        holds ??= HostHolds.None;
        var known = new Dictionary<Ingress, ParsedIngress>(ReferenceEqualityComparer.Instance);
        foreach (ParsedIngress one in (previous ?? Empty).Parsed.Where(one => !one.IsClosed)) known[one.Ingress] = one;
        ImmutableArray<ParsedIngress> served = [.. ingresses.Select(Resolve).Where(HiveIngress.Serves).Order(IngressFlaws.OldestFirst)
            .GroupBy(ingress => ingress.Metadata.Namespace, StringComparer.Ordinal)
            .SelectMany(space => ParsedIngress.OfNamespace(space, known.GetValueOrDefault))
            .OrderBy(one => one.Options.IsCanary).ThenBy(one => one.Ingress, IngressFlaws.OldestFirst)];
        static IPAddress AddressOf(GatewayRoutes routes) => IPAddress.Parse(routes.Address);
        IngressTable BuildPrivate(GatewayRoutes routes) =>
            Build([], services, slices, reach, settings, previous?.Private.GetValueOrDefault(AddressOf(routes)), holds, state, routes);

        if (served.IsEmpty && !gateways.HasListeners && gateways.Private.IsEmpty && gateways.Address.Length == 0) return Empty;
        ImmutableArray<(Ingress Ingress, IngressOptions Options)> all =
        [
            .. served.Select(one => (one.Ingress, one.Options)).Concat(gateways.Derived.Select(one => (one, IngressOptions.Plain)))
                .OrderBy(one => one.Item2.IsCanary).ThenBy(one => one.Item1, IngressFlaws.OldestFirst),
        ];
        settings ??= ClusterSettings.Defaults;
        var targets = new TargetFinder(services, slices, reach, ClusterDomains.Of(settings), (previous ?? Empty).Turns);
        HashSet<string> patternHosts = [.. served.Where(one => one.Options.UsesPatterns).SelectMany(one => one.Ingress.Spec.Rules)
            .Select(rule => rule.Host.ToLowerInvariant())];
        return new IngressTable(served.SelectMany(one => RoutesOf(one, targets, patternHosts)).Concat(gateways.Compile(targets))
            .GroupBy(route => route.Host, StringComparer.Ordinal)
            .ToImmutableSortedDictionary(host => host.Key, RouteOrder.Of, StringComparer.Ordinal))
        {
            Entrance = gateways.Address,
            Private = gateways.Private.ToImmutableDictionary(AddressOf, BuildPrivate),
            GuardsChallenges = settings.Get(AcmeSettings.AcceptTerms),
            Parsed = served,
            Holds = holds,
            Grants = settings.Get(AcmeSettings.Hosts),
            HasListeners = gateways.HasListeners,
            Turns = targets.Turns,
            Resolved = resolved,
            Ingresses = all,
            Secrets = [.. all.SelectMany(one => SecretsOf(one.Ingress))
                .OrderByDescending(secret => holds.Allows(secret.Secret.Host, secret.User)).Select(one => one.Secret)
                .DistinctBy(secret => secret.Host)
                .OrderBy(secret => secret.Host, StringComparer.Ordinal)],
            TrustedProxies = [.. settings.Get(SettingTable.TrustedProxies).Select(IPNetwork.Parse)],
        };
    }

    /// <summary>
    /// Null if no Ingress matches. A host with its own rules does not use the rules for all hosts,
    /// except default backends. Only the holders of a host get its ACME challenges.
    /// </summary>
    /// <param name="path">One of the readings of a <see cref="RequestTarget"/>.</param>
    /// <param name="request">For the conditions of HTTPRoutes, which also match after others of a more specific host have not.</param>
    /// <param name="isHttps">Also true if a trusted proxy has ended TLS. A host that has only HTTP listeners then uses those.</param>
    public IngressRoute? Find(string host, string path, PatternBudget? budget = null, HttpRequest? request = null, bool isHttps = false)
    {
        bool hasIngressRules = false;
        bool usesTlsListeners = HasListeners && (request?.IsHttps == true || (isHttps && HasTlsListener(host)));
        bool isChallenge = GuardsChallenges && path.StartsWith(AcmeSecrets.ChallengePath, StringComparison.Ordinal);
        foreach (string name in HasListeners ? GatewayHosts.Over(host) : IngressHosts.Of(host))
        {
            if (!_hosts.TryGetValue(name, out ImmutableArray<IngressRoute> routes)) continue;
            if (isChallenge) routes = OfHolders(routes, host);
            // The wildcard of an Ingress stands for only one label.
            if (HasListeners && name is ['*', ..] && name.AsSpan().Count('.') < host.AsSpan().Count('.'))
            {
                routes = routes.RemoveAll(route => route.Gateway is null);
            }
            foreach (IngressRoute route in routes)
            {
                if (hasIngressRules && !route.IsDefault) continue;
                if (!(budget?.Matches(route, path) ?? route.Matches(path))) continue;
                if (route.Gateway is { } entry && (request is null || !entry.Admits(host, request, usesTlsListeners))) continue;
                return LooseGuards.Count == 0 ? route : FindGuard(host, path, route) ?? route;
            }
            hasIngressRules |= routes.Any(route => !route.IsDefault && route.Gateway is null);
        }
        return null;
    }

    internal IngressTable At(IPAddress dialled) => Private.GetValueOrDefault(dialled, this);

    /// <summary>True if <see cref="Find"/> may run a user's pattern for this host.</summary>
    internal bool HasPatterns(string host) => PatternHosts.Count > 0 && PatternHosts.Overlaps(IngressHosts.Of(host));

    /// <summary>
    /// Finds the route that ingress-nginx would choose, if the found one leads past its protection to the same Service.
    /// So <c>/login</c> also protects <c>/login.php</c>. Returns null if there is none.
    /// </summary>
    private IngressRoute? FindGuard(string host, string path, IngressRoute found)
    {
        bool Protects(IngressRoute guard) =>
            guard.Path.Length > found.Path.Length
            && path.StartsWith(guard.Path, StringComparison.Ordinal)
            && (guard.Host == found.Host || guard.Host == host);

        return LooseGuards[(found.Namespace, found.Service)].Where(Protects).MaxBy(guard => guard.Path.Length);
    }

    private bool HasTlsListener(string host) => GatewayHosts.Over(host)
        .SelectMany(name => _hosts.TryGetValue(name, out ImmutableArray<IngressRoute> routes) ? routes : [])
        .Any(route => route.Gateway?.Host.Listeners.Any(listener => listener.IsTls) == true);

    private ImmutableArray<IngressRoute> OfHolders(ImmutableArray<IngressRoute> routes, string host) =>
        routes.RemoveAll(route => !Holds.Allows(host, route.Namespace));

    private static IEnumerable<(IngressSecret Secret, string User)> SecretsOf(Ingress ingress) =>
        from tls in ingress.Spec.Tls
        where tls.SecretName.Length > 0
        from host in tls.Hosts.DefaultIfEmpty("")
        let secret = DerivedIngress.SecretOf(ingress, tls.SecretName)
        select (new IngressSecret(host.ToLowerInvariant(), secret.Namespace, secret.Name), ingress.Namespace);

    private static IEnumerable<IngressRoute> RoutesOf(ParsedIngress parsed, TargetFinder targets, HashSet<string> patternHosts)
    {
        (Ingress ingress, IngressOptions options) = (parsed.Ingress, parsed.Options);
        string space = ingress.Metadata.Namespace;
        IngressTarget? authService = options.External is { } external ? targets.Find(external.Origin) : null;
        bool mayHavePatterns = ingress.Metadata.Annotations.Keys.Any(key => key.Split('/') is [_, "use-regex" or "rewrite-target"]);
        bool coversAll = ingress.Spec.Tls.Any(tls => tls.Hosts.Count == 0);
        HashSet<string> covered = [.. ingress.Spec.Tls.SelectMany(tls => tls.Hosts).Select(host => host.ToLowerInvariant())];
        bool ToHttps(string host) => options.RedirectsToHttps && (coversAll || IngressHosts.Of(host).SkipLast(1).Any(covered.Contains));
        IngressRoute Route(string host, IngressBackend backend) =>
            new("", false, false, ToHttps(host), targets.Find(space, backend, options))
            {
                Namespace = space,
                Ingress = ingress.Name,
                CreatedAt = ingress.Metadata.CreationTimestamp,
                Service = backend.Service?.Name ?? "",
                Host = host,
                Options = options,
                AuthService = authService,
            };

        foreach (IngressRule rule in ingress.Spec.Rules)
        {
            string host = rule.Host.ToLowerInvariant();
            foreach (HTTPIngressPath path in rule.Http?.Paths ?? [])
            {
                if (parsed.IsClosed && mayHavePatterns)
                {
                    string start = PathPattern.LiteralStart(path.Path).TrimEnd('/');
                    yield return Route(host, path.Backend) with { Path = PathPattern.BytesOf(path.Path), ClosedStart = start };
                    continue;
                }
                Regex? pattern = parsed.PatternOf(path, !parsed.IsClosed && patternHosts.Contains(host));
                bool isExact = pattern is null && path.PathType == PathType.Exact;
                string text = PathPattern.BytesOf(isExact || pattern is not null ? path.Path : path.Path.TrimEnd('/'));
                bool hasStrictType = path.PathType is PathType.Exact or PathType.Prefix;
                bool isLoose = pattern is null && !hasStrictType && !path.Path.EndsWith('/');
                yield return Route(host, path.Backend) with
                {
                    Path = text,
                    IsExact = isExact,
                    Pattern = pattern,
                    GuardsLongerNames = isLoose && options.IsGuarded,
                };
            }
        }
        if (ingress.Spec.DefaultBackend is not { } backend) yield break;
        foreach (string host in ingress.Spec.Rules.Select(rule => rule.Host.ToLowerInvariant()).Append("").Distinct(StringComparer.Ordinal))
        {
            yield return Route(host, backend) with { IsDefault = true };
        }
    }
}
