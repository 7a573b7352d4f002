using System.Text.Json;
using System.Text.Json.Nodes;

namespace Hive.EndToEnd.Neighbours;

/// <summary>What the cluster and the neighbour use. A careless editor writes the same values.</summary>
internal sealed record Surroundings(string Node, string[] Addresses, int[] Ports, string[] Hosts, bool IsDualStack);

/// <summary>
/// Makes the objects of one seed for the namespace <c>editor</c>. Most are small, and some are as large
/// as the API takes.
/// </summary>
internal sealed class EditorObjects(int seed, Surroundings around)
{
    public const string Namespace = "editor";

    private static readonly string[] Protocols = ["TCP", "TCP", "TCP", "UDP", "SCTP"];

    /// <summary>Ranges at the ends of both address spaces, and with unusual spellings.</summary>
    private static readonly string[] OddRanges =
    [
        "0.0.0.0/0", "0.0.0.0/32", "255.255.255.255/32", "128.0.0.0/1", "10.42.0.0/16",
        "::/0", "::/96", "::1/128", "ff00::/8", "fd42::/48",
    ];

    private readonly Random _random = new(seed);
    private int _named;

    /// <summary>A pod that the Services and policies select.</summary>
    public static JsonObject Pod(string space, string name, string node, object[]? ports = null) => Object("v1", "Pod", space, name, new
    {
        nodeName = node,
        terminationGracePeriodSeconds = 0,
        automountServiceAccountToken = false,
        enableServiceLinks = false,
        containers = new[] { new { name = "web", image = "hive.io/sample-web:1", ports } },
    });

    public static JsonObject Object(string apiVersion, string kind, string space, string name, object? spec)
    {
        var metadata = new { name, @namespace = space, labels = new { app = name[..Math.Min(name.Length, 63)] } };
        return JsonSerializer.SerializeToNode(new { apiVersion, kind, metadata, spec })!.AsObject();
    }

    public static string PathOf(JsonObject item)
    {
        string version = $"{item["apiVersion"]}", kind = $"{item["kind"]}".ToLowerInvariant();
        string plural = kind switch { "networkpolicy" => "networkpolicies", "ingress" => "ingresses", _ => kind + "s" };
        return $"/{(version == "v1" ? "api" : "apis")}/{version}/namespaces/{item["metadata"]!["namespace"]}/{plural}";
    }

    public IEnumerable<JsonObject> Draw() => Several(1 + _random.Next(3), _ => _random.Next(10)).SelectMany(kind => kind switch
    {
        < 4 => [Service(hasSelector: true)],
        4 => ServiceWithEndpoints(),
        < 8 => [Policy()],
        8 => [Ingress()],
        _ => [PodWithHostPorts()],
    });

    private static T[] Several<T>(int count, Func<int, T> make) => [.. Enumerable.Range(0, count).Select(make)];

    private string NextName() => $"s{seed}-{_named++}".PadRight(OneIn(10) ? 63 : 0, 'x');

    private bool OneIn(int cases) => _random.Next(cases) == 0;

    private T Any<T>(params T[] values) => values[_random.Next(values.Length)];

    /// <summary>The length of all lists of one object.</summary>
    private int Size() => OneIn(100) ? 1200 : OneIn(10) ? 60 : 1 + _random.Next(4);

    private int[] Ports(int size) => [.. Several(size, at => at < 4 ? Any(around.Ports) : _random.Next(1, 65_536)).Distinct()];

    private string[] Addresses(int size) => [.. Several(size, at => at < 4 ? Any(around.Addresses) : Spare(at, OneIn(2))).Distinct()];

    private string Spare(int number, bool isIPv6) =>
        isIPv6 ? $"{Any("fd99::", "::1:")}{number * 8:x}" : $"10.99.{number * 8 / 256}.{number * 8 % 256}";

    private string Range(int number, bool isIPv6) => Spare(number, isIPv6) + (isIPv6 ? "/126" : "/30");

    private JsonObject Service(bool hasSelector)
    {
        int size = Size();
        string type = Any("ClusterIP", "LoadBalancer", size < 100 ? "NodePort" : "ClusterIP");
        return Object("v1", "Service", Namespace, NextName(), new
        {
            type,
            ipFamilyPolicy = "PreferDualStack",
            selector = hasSelector ? new { app = Any("resident", "nobody") } : null,
            externalIPs = OneIn(3) ? null : Addresses(size),
            sessionAffinity = OneIn(5) ? "ClientIP" : null,
            externalTrafficPolicy = type != "ClusterIP" && OneIn(4) ? "Local" : null,
            allocateLoadBalancerNodePorts = type == "LoadBalancer" ? size < 100 : (bool?)null,
            loadBalancerSourceRanges = type == "LoadBalancer" && OneIn(3) ? Several(size, at => Range(at, OneIn(2))) : null,
            ports = Ports(size).Select(port => new { name = $"p{port}", port, targetPort = 8080, protocol = Any(Protocols) }),
        });
    }

    private JsonObject[] ServiceWithEndpoints()
    {
        JsonObject service = Service(hasSelector: false);
        JsonObject slice = Object("discovery.k8s.io/v1", "EndpointSlice", Namespace, NextName(), spec: null);
        bool isIPv6 = around.IsDualStack && OneIn(2);
        IEnumerable<string> addresses = Addresses(Size()).Where(address => address.Contains(':', StringComparison.Ordinal) == isIPv6);
        var ports = service["spec"]!["ports"]!.AsArray().Take(100)
            .Select(port => new { name = $"{port!["name"]}", protocol = $"{port["protocol"]}", port = Any(around.Ports) });
        slice.Remove("spec");
        slice["metadata"]!["labels"]!["kubernetes.io/service-name"] = $"{service["metadata"]!["name"]}";
        slice["addressType"] = isIPv6 ? "IPv6" : "IPv4";
        slice["ports"] = JsonSerializer.SerializeToNode(ports);
        slice["endpoints"] = JsonSerializer.SerializeToNode(addresses.Take(1000).Select(one => new { addresses = new[] { one } }));
        return [service, slice];
    }

    private JsonObject Policy()
    {
        int size = Size();
        object[] peers = Several(size, at => Peer(at, size));
        object[] ports = OneIn(3) ? [] : [.. Ports(size).Select(PolicyPort)];
        return Object("networking.k8s.io/v1", "NetworkPolicy", Namespace, NextName().PadRight(OneIn(10) ? 253 : 0, 'y'), new
        {
            podSelector = new { },
            ingress = new[] { new { from = peers, ports } },
            egress = OneIn(2) ? null : new[] { new { to = peers, ports } },
        });
    }

    private object Peer(int number, int size)
    {
        bool isIPv6 = OneIn(2);
        return _random.Next(number == 0 ? 6 : 3) switch
        {
            0 => new { namespaceSelector = new { }, podSelector = new { matchLabels = new { app = OneIn(4) ? "web" : $"a{number}" } } },
            1 => new { ipBlock = new { cidr = Range(number, isIPv6) } },
            2 => new { ipBlock = new { cidr = number < 4 ? Any(OddRanges) : Range(number, isIPv6) } },
            _ => new { ipBlock = new { cidr = isIPv6 ? "::/0" : "0.0.0.0/0", except = Several(size, at => Range(at, isIPv6)) } },
        };
    }

    private object PolicyPort(int port) => _random.Next(6) switch
    {
        0 => new { port = "http" },
        1 => new { port, endPort = Math.Min(65_535, port + _random.Next(100)), protocol = Any(Protocols) },
        _ => new { port, protocol = Any(Protocols) },
    };

    private JsonObject Ingress()
    {
        var backend = new { service = new { name = "resident", port = new { number = 80 } } };
        var paths = Several(Size(), at => new { path = at == 0 ? Any("/", "/cgi-bin/orders") : $"/p{at}", pathType = "Exact", backend });
        string host = Any([.. around.Hosts, $"s{seed}.editor.test"]);
        return Object("networking.k8s.io/v1", "Ingress", Namespace, NextName(), new
        {
            defaultBackend = OneIn(5) ? backend : null,
            tls = OneIn(2) && host.Length > 0 ? new[] { new { hosts = new[] { host }, secretName = "missing" } } : null,
            rules = new[] { new { host, http = new { paths } } },
        });
    }

    /// <summary>A load balancer on the nodes gives way to a host port, as the manual says. So that of the neighbour is left out.</summary>
    private IEnumerable<int> HostPorts() => Ports(Size()).Where(port => port != Neighbour.BalancerPort);

    private JsonObject PodWithHostPorts() => Pod(Namespace, NextName(), around.Node, [.. HostPorts().Select((port, at) => new
    {
        containerPort = 8080 + at,
        hostPort = port,
        hostIP = OneIn(2) ? null : Any(around.Addresses),
        protocol = Any(Protocols),
    })]);
}
