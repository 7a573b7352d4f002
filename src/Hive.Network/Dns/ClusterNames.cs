using System.Collections.Immutable;
using System.Net;
using Hive.Objects;

namespace Hive.Network.Dns;

/// <summary>
/// The DNS names of a cluster at one moment, according to Kubernetes' DNS specification: Services,
/// the pods of headless Services, SRV records for named ports, and reverse lookups. Pure.
/// </summary>
public sealed class ClusterNames
{
    /// <summary>The DNS zone that every cluster answers.</summary>
    public const string Zone = ClusterDomains.Usual;
    private const string Reverse = ".in-addr.arpa", ReverseIPv6 = ".ip6.arpa";
    private readonly ImmutableDictionary<string, Service> _services;
    private readonly ILookup<string, Service> _byAlias;
    private readonly ILookup<string, EndpointSlice> _slices;
    private readonly ImmutableDictionary<string, string> _byAddress;
    private readonly ImmutableDictionary<string, IPAddress[]> _nodes;
    private readonly ImmutableArray<string> _zones;
    private readonly OwnNames _own;
    private readonly SharedNames _shared;

    /// <param name="settings">The source of the domains and of own records. Null: the defaults.</param>
    /// <param name="namespaces">They are needed only for <see cref="SharedNetworks"/>.</param>
    public ClusterNames(
        IEnumerable<Service> services, IEnumerable<EndpointSlice> slices, IEnumerable<Node>? nodes = null, ClusterSettings? settings = null,
        IEnumerable<Namespace>? namespaces = null)
    {
        settings ??= ClusterSettings.Defaults;
        (_zones, _own) = (ClusterDomains.Of(settings), new OwnNames(settings.Get(SettingTable.DnsRecords)));
        _nodes = (nodes ?? []).ToImmutableDictionary(node => node.Name, NodeRange.AddressesOf, StringComparer.Ordinal);
        _services = services.ToImmutableDictionary(Key, StringComparer.Ordinal);
        _shared = new SharedNames(_services.Values, namespaces ?? []);
        _byAlias = _services.Values.SelectMany(DnsAliases.Of, (service, alias) => (service, alias))
            .ToLookup(one => $"{one.alias}.{one.service.Namespace}.svc", one => one.service, StringComparer.Ordinal);
        _slices = slices.ToLookup(s => $"{s.Metadata.Namespace}/{s.Metadata.Labels.Get("kubernetes.io/service-name")}",
            StringComparer.Ordinal);
        var names = ImmutableDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (Service service in _services.Values.OrderBy(Key, StringComparer.Ordinal))
        {
            if (IsHeadless(service))
            {
                foreach ((Endpoint endpoint, IPAddress address, _) in EndpointsOf(service))
                {
                    names.TryAdd(address.ToString(), $"{HostOf(endpoint, address)}.{NameOf(service, _zones[0])}");
                }
            }
            else
            {
                foreach (IPAddress address in AddressesOf(service)) names.TryAdd(address.ToString(), NameOf(service, _zones[0]));
            }
        }
        foreach ((string address, string name) in _own.Reversed()) names.TryAdd(address, name);
        _byAddress = names.ToImmutable();
    }

    /// <summary>Null if the name does not belong to the cluster.</summary>
    public DnsAnswer? Find(DnsQuestion question)
    {
        DnsAnswer? answer = null;
        // One domain may lie inside another one, so a name that is missing in the first may exist in the next.
        foreach (string zone in _zones)
        {
            if (!DnsNames.IsIn(question.Name, zone)) continue;
            answer = FindIn(zone, question);
            if (answer.Code == DnsCode.NoSuchName) answer = FindAlias(zone, question);
            if (answer.Code != DnsCode.NoSuchName) break;
        }
        return answer ?? FindAddress(question) ?? _own.Find(question);
    }

    /// <summary>The longest of the cluster's domains that has the name. Null if none has it.</summary>
    public string? ZoneOf(string name) => _zones.Where(zone => DnsNames.IsIn(name, zone)).MaxBy(zone => zone.Length);

    private DnsAnswer FindIn(string zone, DnsQuestion question)
    {
        if (question.Name == zone)
        {
            return question.Type is DnsType.Ns or DnsType.Any
                ? Found(new DnsRecord.Pointer(zone, DnsType.Ns, "ns.dns." + zone))
                : question.Type == DnsType.Soa ? Found(new DnsRecord.Authority(zone)) : DnsAnswer.Nothing;
        }
        return question.Name[..^(zone.Length + 1)].Split('.') switch
        {
            ["dns-version"] => question.Type is DnsType.Txt or DnsType.Any
                ? Found(new DnsRecord.Text(question.Name, "1.1.0"))
                : DnsAnswer.Nothing,
            ["svc"] or ["pod"] => DnsAnswer.Nothing,
            [var space, "svc" or "pod"] => _services.Values.Any(s => s.Metadata.Namespace == space)
                ? DnsAnswer.Nothing
                : DnsAnswer.NoSuchName,
            [var address, _, "pod"] => FindPod(question, address),
            [var name, var space, "svc"] when Get(space, name) is { } service => FindService(question, service, zone),
            [var host, var name, var space, "svc"] when Get(space, name) is { } service => FindHost(question, service, host),
            [var port, var transport, var name, var space, "svc"] when Get(space, name) is { } service =>
                FindPort(question, service, zone, port, transport),
            _ => DnsAnswer.NoSuchName,
        };
    }

    /// <summary>Answers with the addresses of all Services that have the name as an alias.</summary>
    private DnsAnswer FindAlias(string zone, DnsQuestion question)
    {
        string name = question.Name[..^(zone.Length + 1)];
        IEnumerable<Service> services = _byAlias.Contains(name) ? _byAlias[name] : FindInSharedNetworks(name);
        IPAddress[] found = [.. services.SelectMany(service => TargetsOf(service, question))];
        return found.Length == 0 ? DnsAnswer.NoSuchName : Addresses(question, found);
    }

    /// <summary>A namespace's own Service hides those of others, even while it has no pods.</summary>
    private IEnumerable<Service> FindInSharedNetworks(string nameInZone)
    {
        if (nameInZone.Split('.') is not [.. var labels, var space, "svc"]) return [];
        string name = string.Join('.', labels);
        return Get(space, name) is null ? _shared.Find(space, name) : [];
    }

    private IEnumerable<IPAddress> TargetsOf(Service service, DnsQuestion question)
    {
        if (!IsHeadless(service)) return AddressesOf(service);
        IEnumerable<Service?> named = LastingAddress.Of(service).Select(name => Get(service.Namespace, name));
        Service[] lasting = [.. named.OfType<Service>().Where(LastingAddress.HasAllPorts)];
        if (lasting is [var only]) return AddressesOf(only);

        IPAddress[] pods = [.. EndpointsOf(service).Select(e => e.Address)];
        if (lasting.Length == 0) return pods;

        // Replicas find each other by their name, and each must recognize its own address.
        bool isAskedByReplica = pods.Contains(question.Asker);
        return isAskedByReplica ? pods : lasting.SelectMany(AddressesOf);
    }

    /// <summary>The addresses of the node with this name, for a name that the machine's servers do not know. Otherwise null.</summary>
    public DnsAnswer? FindNode(DnsQuestion question) =>
        _nodes.TryGetValue(question.Name, out IPAddress[]? addresses) ? Addresses(question, addresses) : null;

    private Service? Get(string space, string name) => _services.GetValueOrDefault($"{space}/{name}");

    private static string Key(Service service) => $"{service.Metadata.Namespace}/{service.Metadata.Name}";

    private static string NameOf(Service service, string zone) => $"{service.Metadata.Name}.{service.Metadata.Namespace}.svc.{zone}";

    private static bool IsHeadless(Service service) => service.Spec.ClusterIP == "None";

    private DnsAnswer FindService(DnsQuestion question, Service service, string zone)
    {
        if (service.Spec.Type == ServiceType.ExternalName)
        {
            return question.Type is DnsType.A or DnsType.Aaaa or DnsType.Cname or DnsType.Any
                ? Found(new DnsRecord.Pointer(question.Name, DnsType.Cname, service.Spec.ExternalName.TrimEnd('.').ToLowerInvariant()))
                : DnsAnswer.Nothing;
        }
        // Kubernetes' DNS specification, 2.4.1.
        if (IsHeadless(service) && !TargetsOf(service, question).Any()) return DnsAnswer.NoSuchName;
        return question.Type switch
        {
            DnsType.A or DnsType.Aaaa or DnsType.Any => Addresses(question, TargetsOf(service, question)),
            DnsType.Srv => FindPort(question, service, zone, "*", "*"),
            _ => DnsAnswer.Nothing,
        };
    }

    /// <summary>Answers for one pod of a Service, by its host name or by its address with dashes.</summary>
    private DnsAnswer FindHost(DnsQuestion question, Service service, string host)
    {
        if (host is "_tcp" or "_udp" or "_sctp") return DnsAnswer.Nothing;
        IPAddress[] found = [.. EndpointsOf(service).Where(e => HostOf(e.Endpoint, e.Address) == host || Dashed(e.Address) == host)
            .Select(e => e.Address)];
        if (found.Length == 0) return DnsAnswer.NoSuchName;
        return Addresses(question, found);
    }

    private DnsAnswer FindPort(DnsQuestion question, Service service, string zone, string port, string transport)
    {
        bool Matches(string name, string? protocol) =>
            port == "*" || (port.StartsWith('_') && transport.StartsWith('_') && name == port[1..]
                && string.Equals(string.IsNullOrEmpty(protocol) ? "TCP" : protocol, transport[1..], StringComparison.OrdinalIgnoreCase));

        var servers = new List<DnsRecord>();
        var addresses = new SortedDictionary<string, DnsRecord>(StringComparer.Ordinal);
        string name = NameOf(service, zone);
        if (!IsHeadless(service))
        {
            foreach (ServicePort match in service.Spec.Ports.Where(p => Matches(p.Name, p.Protocol)))
            {
                servers.Add(new DnsRecord.Server(question.Name, match.Port, name));
            }
            foreach (IPAddress address in AddressesOf(service)) addresses[$"{name} {address}"] = new DnsRecord.Address(name, address);
        }
        else
        {
            foreach ((Endpoint endpoint, IPAddress address, EndpointSlice slice) in EndpointsOf(service))
            {
                string host = $"{HostOf(endpoint, address)}.{name}";
                foreach (EndpointPort match in slice.Ports.Where(p => p.Port is not null && Matches(p.Name ?? "", p.Protocol)))
                {
                    var server = new DnsRecord.Server(question.Name, match.Port!.Value, host);
                    // A pod with a host name has the same one in both address families.
                    if (!servers.Contains(server)) servers.Add(server);
                    addresses[$"{host} {address}"] = new DnsRecord.Address(host, address);
                }
            }
        }
        if (servers.Count == 0) return port == "*" ? DnsAnswer.Nothing : DnsAnswer.NoSuchName;
        return question.Type is DnsType.Srv or DnsType.Any ? new DnsAnswer(DnsCode.Ok, servers, [.. addresses.Values]) : DnsAnswer.Nothing;
    }

    /// <summary>
    /// Every pod address has a name, even if there is no such pod. Certificates for pods use these
    /// names.
    /// </summary>
    private static DnsAnswer FindPod(DnsQuestion question, string dashed)
    {
        bool isIPv4 = dashed.Count(c => c == '-') == 3 && !dashed.Contains("--", StringComparison.Ordinal);
        if (!IPAddress.TryParse(dashed.Replace('-', isIPv4 ? '.' : ':'), out IPAddress? address)) return DnsAnswer.NoSuchName;
        // A single number would be an IPv4 address as well.
        if (DnsRecord.TypeOf(address) != (isIPv4 ? DnsType.A : DnsType.Aaaa)) return DnsAnswer.NoSuchName;
        return Addresses(question, [address]);
    }

    private DnsAnswer? FindAddress(DnsQuestion question)
    {
        if (ReversedAddress(question.Name) is not { } address || !_byAddress.TryGetValue(address, out string? name)) return null;
        return question.Type is DnsType.Ptr or DnsType.Any
            ? Found(new DnsRecord.Pointer(question.Name, DnsType.Ptr, name))
            : DnsAnswer.Nothing;
    }

    /// <summary>The address in the name of a reverse lookup (RFC 1035, RFC 3596). Null if there is none.</summary>
    private static string? ReversedAddress(string name)
    {
        if (name.EndsWith(Reverse, StringComparison.Ordinal)) return string.Join('.', name[..^Reverse.Length].Split('.').Reverse());
        if (!name.EndsWith(ReverseIPv6, StringComparison.Ordinal)) return null;
        string digits = string.Concat(name[..^ReverseIPv6.Length].Split('.').Reverse());
        return digits.Length == 32 && digits.All(char.IsAsciiHexDigit) ? new IPAddress(Convert.FromHexString(digits)).ToString() : null;
    }

    /// <summary>Ready endpoints sorted by address, without duplicates.</summary>
    private IEnumerable<(Endpoint Endpoint, IPAddress Address, EndpointSlice Slice)> EndpointsOf(Service service)
    {
        var found = new SortedDictionary<string, (Endpoint, IPAddress, EndpointSlice)>(StringComparer.Ordinal);
        foreach (EndpointSlice slice in _slices[Key(service)])
        {
            foreach (Endpoint endpoint in slice.Endpoints.Where(e => service.Spec.PublishNotReadyAddresses || e.Conditions.Ready != false))
            {
                foreach (string text in endpoint.Addresses)
                {
                    if (IPAddress.TryParse(text, out IPAddress? address))
                    {
                        found.TryAdd($"{text}/{slice.Metadata.Name}", (endpoint, address, slice));
                    }
                }
            }
        }
        return found.Values;
    }

    private static string HostOf(Endpoint endpoint, IPAddress address) =>
        string.IsNullOrEmpty(endpoint.Hostname) ? Dashed(address) : endpoint.Hostname;

    private static string Dashed(IPAddress address) => address.ToString().Replace('.', '-').Replace(':', '-');

    private static DnsAnswer Found(DnsRecord record) => new(DnsCode.Ok, [record], []);

    /// <summary>Those of the addresses that are of the type in the question.</summary>
    internal static DnsAnswer Addresses(DnsQuestion question, IEnumerable<IPAddress> addresses) =>
        new(DnsCode.Ok, [.. addresses.Distinct().Where(a => question.Type == DnsType.Any || question.Type == DnsRecord.TypeOf(a))
            .Select(a => new DnsRecord.Address(question.Name, a))], []);

    private static IEnumerable<IPAddress> AddressesOf(Service service) =>
        service.Spec.ClusterIPs.Append(service.Spec.ClusterIP)
            .Select(text => IPAddress.TryParse(text, out IPAddress? address) ? address : null).OfType<IPAddress>().Distinct();
}
