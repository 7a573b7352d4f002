namespace Hive.Objects;

/// <summary>The numbers are sent, so new kinds go last.</summary>
public enum FlawKind
{
    CertificateUnusable,
    CertificateExpiring,
    PasswordsMissing,
    RouteTaken,

    /// <summary>The other Ingress sends the route to the same backend.</summary>
    RouteRepeated,

    /// <summary>A host gets the certificate of another Ingress, which is not valid for it.</summary>
    CertificateHidden,

    /// <summary>A handshake with the node does not show a valid certificate for a host.</summary>
    CertificateNotShown,

    /// <summary>The Secret is missing, but handshakes show a valid certificate, such as a wildcard.</summary>
    CertificateBorrowed,

    /// <summary>See <see cref="SharedHosts"/>.</summary>
    HostShared,
}

/// <summary>A reason why an Ingress is not served as it asks.</summary>
/// <param name="Source">The name of a Secret, or <c>NAMESPACE/NAME</c> of the Ingress that has the route.</param>
/// <param name="Text">For the readers of the Ingress. It quotes no Secret, and names nothing of another namespace.</param>
public sealed record IngressFlaw(string Namespace, string Ingress, FlawKind Kind, string Source, string Text)
{
    /// <summary>The end of the certificate, if it has passed.</summary>
    public DateTimeOffset? ExpiredAt { get; init; }

    /// <summary>The <see cref="IngressCertificate.Content"/> that the drone has judged. Earlier releases send none.</summary>
    public string? Content { get; init; }

    /// <summary>The generation of the Ingress whose certificate the drone has judged.</summary>
    public long? Generation { get; init; }
}

/// <summary>Judges Ingresses. Drones serve and warn by these judgements, and diagnoses explain by them.</summary>
public static class IngressFlaws
{
    public const string PasswordsKey = "auth";

    /// <summary>Of two Ingresses with the same route or the same TLS host, the first one wins.</summary>
    public static Comparer<Ingress> OldestFirst { get; } = Comparer<Ingress>.Create((one, other) =>
    {
        int order = (one.Metadata.CreationTimestamp?.UnixSeconds ?? 0).CompareTo(other.Metadata.CreationTimestamp?.UnixSeconds ?? 0);
        return order != 0 ? order : string.CompareOrdinal($"{one.Namespace}/{one.Name}", $"{other.Namespace}/{other.Name}");
    });

    /// <summary>True if an Ingress can send to this port of a Service.</summary>
    public static bool IsUsable(ServicePort port) => port.Protocol is null or "" or "TCP";

    /// <summary>Says why Hive cannot send to this type of backend. Returns null if it can.</summary>
    public static string? OfBackend(IngressBackend backend, Service? service) =>
        backend.Service is null ? "the backend of the Ingress is not a Service, which is not supported"
        : service?.Spec.Type == ServiceType.ExternalName && ExternalPort(backend.Service.Port, service) is null
        ? $"the Service {service.Namespace}/{service.Name} of the type ExternalName has no port {backend.Service.Port.Name}; use a number"
        : null;

    /// <summary>The port of a Service of the type ExternalName. Such a Service need not list a port that is named by its number.</summary>
    public static ServicePort? ExternalPort(ServiceBackendPort wanted, Service service) => wanted.Name.Length > 0
        ? service.Spec.Ports.FirstOrDefault(port => port.Name == wanted.Name)
        : service.Spec.Ports.FirstOrDefault(port => port.Port == wanted.Number) ?? new ServicePort { Port = wanted.Number };

    /// <summary>Finds the routes that an older Ingress has.</summary>
    public static IEnumerable<IngressFlaw> OfRoutes(IEnumerable<(Ingress Ingress, IngressOptions Options)> served)
    {
        var owners = new Dictionary<(string Host, string Path, bool IsExact, bool IsPattern), (Ingress Ingress, IngressBackend Backend)>();
        foreach ((Ingress ingress, IngressOptions options) in served.OrderBy(one => one.Ingress, OldestFirst))
        {
            if (options.IsCanary) continue;
            var paths = ingress.Spec.Rules.SelectMany(rule => rule.Http?.Paths ?? [], (rule, path) => (rule.Host, path));
            foreach ((string host, HTTPIngressPath path) in paths)
            {
                bool isPattern = options.UsesPatterns, isExact = !isPattern && path.PathType == PathType.Exact;
                var key = (host.ToLowerInvariant(), isExact || isPattern ? path.Path : path.Path.TrimEnd('/'), isExact, isPattern);
                owners.TryAdd(key, (ingress, path.Backend));
                (Ingress owner, IngressBackend backend) = owners[key];
                // HTTPRoutes may share a path, because they also match by listeners, methods and headers.
                if (ReferenceEquals(owner, ingress) || (DerivedIngress.Is(owner) && DerivedIngress.Is(ingress))) continue;
                bool isNear = owner.Namespace == ingress.Namespace;
                FlawKind kind = isNear && backend.Service == path.Backend.Service ? FlawKind.RouteRepeated : FlawKind.RouteTaken;
                string who = isNear ? $"ingress/{owner.Name}" : "an Ingress of another namespace";
                if (DerivedIngress.Is(owner)) who = isNear ? owner.Name : "an HTTPRoute of another namespace";
                yield return new(ingress.Namespace, ingress.Name, kind, $"{owner.Namespace}/{owner.Name}",
                    $"{who} is older and has the route {host}{path.Path}");
            }
        }
    }

    /// <summary>Judges the certificate of each TLS host that has a route.</summary>
    /// <param name="find">Gets a namespace and the name of a Secret. Returns null if the Secret is missing or unknown.</param>
    public static IEnumerable<IngressFlaw> OfCertificates(
        IEnumerable<Ingress> served, Func<string, string, IngressCertificate?> find, DateTimeOffset now)
    {
        TlsEntry[] entries = [.. from ingress in served.Order(OldestFirst)
                                 from tls in ingress.Spec.Tls
                                 where tls.SecretName.Length > 0
                                 select new TlsEntry(ingress, tls)];
        var owners = new Dictionary<string, TlsEntry>(StringComparer.OrdinalIgnoreCase);
        foreach (TlsEntry entry in entries)
        {
            foreach (string name in entry.Names) owners.TryAdd(name, entry);
        }
        IngressCertificate? CertificateOf(TlsEntry entry)
        {
            (string space, string name) = DerivedIngress.SecretOf(entry.Ingress, entry.Secret);
            return find(space, name);
        }

        foreach (var own in entries.GroupBy<TlsEntry, Ingress>(entry => entry.Ingress, ReferenceEqualityComparer.Instance))
        {
            ILookup<TlsEntry, string> hostsOf = HostsOf(own.Key, own, owners);
            foreach (TlsEntry entry in own.Where(one => one.Names.Any(name => owners[name] == one)))
            {
                IngressCertificate? certificate = CertificateOf(entry);
                if (certificate is null) continue;
                foreach ((FlawKind kind, string text) in certificate.FlawsFor(hostsOf[entry], now))
                {
                    yield return entry.Flaw(kind, $"the certificate in Secret {entry.Secret} {text}") with
                    {
                        ExpiredAt = certificate.EndBefore(now),
                        Content = certificate.Content,
                        Generation = own.Key.Metadata.Generation,
                    };
                }
            }
            foreach (var hosts in hostsOf.Where(same => !ReferenceEquals(same.Key.Ingress, own.Key)))
            {
                if (CertificateOf(hosts.Key)?.FindUncovered(hosts) is not { } host) continue;
                string cause = $"{host} gets the certificate of another Ingress, which is not valid for it";
                yield return own.First().Flaw(FlawKind.CertificateHidden, cause);
            }
        }
    }

    /// <summary>Finds out whether the Secret has the passwords. Returns null if it has.</summary>
    public static IngressFlaw? OfPasswords(Ingress ingress, BasicAuth basic, Secret? secret) =>
        secret is not null && (basic.IsMap || secret.Data.TryGetValue(PasswordsKey, out _))
            ? null
            : new(ingress.Namespace, ingress.Name, FlawKind.PasswordsMissing, basic.Secret,
                $"Secret {basic.Secret} {(secret is null ? "does not exist" : $"has no key {PasswordsKey}")}");

    /// <summary>The routed hosts for which an Ingress asks for TLS, by the entry whose certificate they get.</summary>
    private static ILookup<TlsEntry, string> HostsOf(Ingress ingress, IEnumerable<TlsEntry> own, Dictionary<string, TlsEntry> owners)
    {
        var asked = new HashSet<string>(own.SelectMany(entry => entry.Names), StringComparer.OrdinalIgnoreCase);
        return ingress.Spec.Rules.Select(rule => rule.Host).Where(host => IngressHosts.Of(host).Any(asked.Contains))
            .ToLookup(host => owners[IngressHosts.Of(host).First(owners.ContainsKey)]);
    }

    private sealed class TlsEntry(Ingress ingress, IngressTLS tls)
    {
        public Ingress Ingress => ingress;

        public string Secret => tls.SecretName;

        /// <summary>The empty name stands for all hosts.</summary>
        public IEnumerable<string> Names => tls.Hosts.DefaultIfEmpty("");

        public IngressFlaw Flaw(FlawKind kind, string text) => new(ingress.Namespace, ingress.Name, kind, Secret, text);
    }
}
