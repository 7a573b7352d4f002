using System.Collections.Immutable;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Hive.Network.Services;
using Hive.Objects;

namespace Hive.Network.Ingresses;

/// <summary>Finds the pods of an Ingress backend. Pure.</summary>
internal sealed class TargetFinder(
    IEnumerable<Service> services, IEnumerable<EndpointSlice> slices, EndpointReach reach, ImmutableArray<string> domains,
    IReadOnlyDictionary<string, StrongBox<uint>> earlierTurns)
{
    /// <summary>Annotation of a Service with the other namespaces whose ExternalName Services may lead an Ingress to it.</summary>
    private const string SharedWith = "hive.io/ingress-namespaces";

    private readonly ImmutableSortedDictionary<string, Service> _services =
        services.ToImmutableSortedDictionary(ServiceKeys.Of, service => service, StringComparer.Ordinal);
    private readonly ILookup<string, EndpointSlice> _slices = slices.ToLookup(ServiceKeys.Of, StringComparer.Ordinal);
    private readonly Dictionary<(string Namespace, IngressServiceBackend? Service), IngressTarget> _found = [];

    /// <summary>The <see cref="IngressTarget.Turn"/> of each port that was found.</summary>
    public Dictionary<string, StrongBox<uint>> Turns { get; } = [];

    public IngressTarget Find(string space, IngressBackend backend, IngressOptions options) => options.BackendProtocol is { } asked
        ? Find(space, backend) with { Protocol = ProtocolOf(asked.IsTls, asked.IsHttp2) }
        : Find(space, backend);

    /// <summary>
    /// The pods behind an address such as <c>http://auth.tools.svc.cluster.local:4180</c>. Null if it names no Service. The
    /// machine's name servers do not know such names.
    /// </summary>
    public IngressTarget? Find(RequestTemplate origin)
    {
        if (origin.Variables.Any() || !Uri.TryCreate(origin.Source, UriKind.Absolute, out Uri? uri)
            || ServiceNamedBy(uri.Host) is not var (space, name))
        {
            return null;
        }
        var backend = new IngressBackend { Service = new() { Name = name, Port = new ServiceBackendPort { Number = uri.Port } } };
        return Find(space, backend) with { Protocol = ProtocolOf(uri.Scheme == Uri.UriSchemeHttps, isHttp2: false) };
    }

    /// <summary>Many paths share one backend. A Service that cannot be read spoils only the routes to it.</summary>
    private IngressTarget Find(string space, IngressBackend backend)
    {
        if (_found.TryGetValue((space, backend.Service), out IngressTarget? target)) return target;
        try
        {
            target = Resolve(space, backend);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            string name = $"{space}/{backend.Service?.Name}";
            target = new IngressTarget(name, BackendProtocol.Http, [], $"Hive cannot read the Service {name} ({failure.GetType().Name})");
        }
        return _found[(space, backend.Service)] = target;
    }

    private IngressTarget Resolve(string space, IngressBackend backend)
    {
        if (backend.Service is not { } wanted)
        {
            return new IngressTarget("", BackendProtocol.Http, [], IngressFlaws.OfBackend(backend, null)!);
        }
        string shown = $"{space}/{wanted.Name}:{(wanted.Port.Name.Length > 0 ? wanted.Port.Name : wanted.Port.Number)}";
        if (!_services.TryGetValue($"{space}/{wanted.Name}", out Service? service))
        {
            return Invalid(shown, $"the Service {space}/{wanted.Name} does not exist");
        }
        if (IngressFlaws.OfBackend(backend, service) is { } problem) return Invalid(shown, problem);
        if (service.Spec.Type == ServiceType.ExternalName) return External(shown, service, wanted.Port);
        ServicePort? port = service.Spec.Ports.Where(IngressFlaws.IsUsable).FirstOrDefault(
            p => wanted.Port.Name.Length > 0 ? p.Name == wanted.Port.Name : p.Port == wanted.Port.Number);
        if (port is null) return Invalid(shown, $"the Service {space}/{wanted.Name} has no such port");
        ImmutableArray<Backend> backends = ServiceTable.Backends(_slices[ServiceKeys.Of(service)], port,
            service.Spec.PublishNotReadyAddresses, reach, FamilyOf(service));
        Turns.TryAdd(shown, earlierTurns.GetValueOrDefault(shown) ?? new());
        return new(shown, ProtocolOf(port), backends, backends.IsEmpty ? $"the Service {space}/{wanted.Name} has no ready pod" : "")
        {
            ServiceUid = service.Metadata.Uid,
            Affinity = service.Metadata.Annotations.IsEmpty ? null : AffinityCookie.Of(service),
            Turn = Turns[shown],
        };
    }

    /// <summary>A Service of another namespace must agree, because the new route would pass by the protection of its own routes.</summary>
    private IngressTarget External(string shown, Service alias, ServiceBackendPort wanted)
    {
        ServicePort port = IngressFlaws.ExternalPort(wanted, alias)!;
        string host = alias.Spec.ExternalName.TrimEnd('.');
        int number = int.TryParse($"{port.TargetPort}", out int target) && target > 0 ? target : port.Port;
        if (ServiceNamedBy(host) is not var (space, name))
        {
            return new(shown, ProtocolOf(port), [], "") { External = $"{host}:{number}", ServiceUid = alias.Metadata.Uid };
        }
        Service? named = _services.GetValueOrDefault($"{space}/{name}");
        string[] admitted = named?.Metadata.Annotations.Get(SharedWith)?.Split(',', StringSplitOptions.TrimEntries) ?? [];
        if (space != alias.Namespace && !admitted.Contains(alias.Namespace))
        {
            return Invalid(shown, $"the Service {space}/{name} does not name {alias.Namespace} in its annotation {SharedWith}");
        }
        return named?.Spec.Type == ServiceType.ExternalName
            ? Invalid(shown, $"the Service {space}/{name} has the type ExternalName too; name its server directly")
            : Find(space, new IngressBackend { Service = new() { Name = name, Port = new() { Number = number } } });
    }

    private (string Namespace, string Name)? ServiceNamedBy(string host) =>
        host.TrimEnd('.').Split('.', 4) is [var name, var space, "svc", .. var domain]
        && (domain.Length == 0 || domains.Contains(domain[0]))
            ? (space, name)
            : null;

    private static IngressTarget Invalid(string shown, string problem) =>
        new(shown, BackendProtocol.Http, [], problem) { IsInvalid = true };

    /// <summary>Requests go to the addresses of the Service's primary family.</summary>
    private static AddressFamily FamilyOf(Service service) =>
        ServiceAddressing.FamiliesOf(service.Spec)[0] == IPFamily.IPv6 ? AddressFamily.InterNetworkV6 : AddressFamily.InterNetwork;

    private static BackendProtocol ProtocolOf(bool isTls, bool isHttp2) =>
        isTls ? isHttp2 ? BackendProtocol.Https2 : BackendProtocol.Https : isHttp2 ? BackendProtocol.Http2 : BackendProtocol.Http;

    private static BackendProtocol ProtocolOf(ServicePort port) => port.AppProtocol?.ToLowerInvariant() switch
    {
        "kubernetes.io/h2c" or "h2c" or "grpc" => BackendProtocol.Http2,
        "https" => BackendProtocol.Https,
        _ => BackendProtocol.Http,
    };
}
