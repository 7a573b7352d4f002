using Hive.Network.Dns;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

public sealed class ClusterNamesTests
{
    [Theory]
    [InlineData("web.default.svc.cluster.local", DnsType.A, "10.43.0.9")]
    [InlineData("web.default.svc.cluster.local", DnsType.Aaaa, "")]
    [InlineData("web.other.svc.cluster.local", DnsType.A, "NoSuchName")]
    [InlineData("db.default.svc.cluster.local", DnsType.A, "10.42.0.5 10.42.1.6")]
    [InlineData("db-0.db.default.svc.cluster.local", DnsType.A, "10.42.0.5")]
    [InlineData("10-42-1-6.db.default.svc.cluster.local", DnsType.A, "10.42.1.6")]
    [InlineData("db-7.db.default.svc.cluster.local", DnsType.A, "NoSuchName")]
    [InlineData("_http._tcp.web.default.svc.cluster.local", DnsType.Srv, "80 web.default.svc.cluster.local")]
    [InlineData("_http._udp.web.default.svc.cluster.local", DnsType.Srv, "NoSuchName")]
    [InlineData("_sql._tcp.db.default.svc.cluster.local", DnsType.Srv,
        "5432 db-0.db.default.svc.cluster.local 5432 10-42-1-6.db.default.svc.cluster.local")]
    [InlineData("outside.default.svc.cluster.local", DnsType.A, "example.com")]
    [InlineData("10-42-7-8.default.pod.cluster.local", DnsType.A, "10.42.7.8")]
    [InlineData("default.svc.cluster.local", DnsType.A, "")]
    [InlineData("example.com.default.svc.cluster.local", DnsType.A, "NoSuchName")]
    [InlineData("9.0.43.10.in-addr.arpa", DnsType.Ptr, "web.default.svc.cluster.local")]
    [InlineData("5.0.42.10.in-addr.arpa", DnsType.Ptr, "db-0.db.default.svc.cluster.local")]
    [InlineData("8.8.8.8.in-addr.arpa", DnsType.Ptr, null)]
    [InlineData("example.com", DnsType.A, null)]
    [InlineData("both.default.svc.cluster.local", DnsType.A, "10.43.0.8")]
    [InlineData("both.default.svc.cluster.local", DnsType.Aaaa, "fd43::8")]
    [InlineData("both.default.svc.cluster.local", DnsType.Any, "10.43.0.8 fd43::8")]
    [InlineData("six.default.svc.cluster.local", DnsType.Aaaa, "fd42::5")]
    [InlineData("six.default.svc.cluster.local", DnsType.A, "")]
    [InlineData("fd42--5.six.default.svc.cluster.local", DnsType.Aaaa, "fd42::5")]
    [InlineData("fd42--7.default.pod.cluster.local", DnsType.Aaaa, "fd42::7")]
    [InlineData("fd42--7.default.pod.cluster.local", DnsType.A, "")]
    [InlineData("10.default.pod.cluster.local", DnsType.A, "NoSuchName")]
    [InlineData("8.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.3.4.d.f.ip6.arpa", DnsType.Ptr, "both.default.svc.cluster.local")]
    [InlineData("5.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.2.4.d.f.ip6.arpa", DnsType.Ptr,
        "fd42--5.six.default.svc.cluster.local")]
    [InlineData("8.ip6.arpa", DnsType.Ptr, null)]
    public void DNS_names_resolve_as_in_the_Kubernetes_specification(string name, DnsType type, string? expected)
    {
        DnsAnswer? answer = Names().Find(new DnsQuestion(name, type));

        Assert.Equal(expected, answer is null ? null : answer.Code == DnsCode.Ok ? string.Join(' ', answer.Records.Select(Show))
            : answer.Code.ToString());
    }

    [Fact]
    public void DNS_response_that_does_not_fit_is_marked_as_truncated()
    {
        byte[] request = DnsMessage.WriteQuestion(0x1234, new DnsQuestion("db.default.svc.cluster.local", DnsType.A));
        DnsQuery query = DnsMessage.TryRead(request)!;
        DnsAnswer answer = Names().Find(query.Question)!;

        byte[] response = DnsMessage.Write(request, query, answer, ClusterNames.Zone, query.Limit);
        Assert.Equal(["10.42.0.5", "10.42.1.6"], DnsMessage.ReadAddresses(response).Select(a => a.Address.ToString()));
        Assert.Equal(DnsRecord.UsualLife, DnsMessage.ShortestLife(response));

        byte[] cut = DnsMessage.Write(request, query, answer, ClusterNames.Zone, request.Length + 10);
        Assert.Equal((request.Length, 2), (cut.Length, cut[2] & 2));
    }

    [Fact]
    public void Invalid_DNS_messages_are_ignored()
    {
        byte[] good = DnsMessage.WriteQuestion(1, new DnsQuestion("web.default.svc.cluster.local", DnsType.A));
        DnsQuery query = DnsMessage.TryRead(good)!;
        byte[] response = DnsMessage.Write(good, query, Names().Find(query.Question)!, ClusterNames.Zone, 512);
        var random = new Random(3);
        for (int i = 0; i < 20_000; i++)
        {
            byte[] bad = [.. (i % 2 == 0 ? good : response)[..random.Next(response.Length / 2)]];
            for (int flips = random.Next(4); flips > 0 && bad.Length > 0; flips--) bad[random.Next(bad.Length)] = (byte)random.Next(256);
            if (DnsMessage.TryRead(bad) is { } read && Names().Find(read.Question) is { } answer)
            {
                DnsMessage.Write(bad, read, answer, ClusterNames.Zone, read.Limit);
            }
            DnsMessage.ReadAddresses(bad);
        }
    }

    private static string Show(DnsRecord record) => record switch
    {
        DnsRecord.Address address => address.Value.ToString(),
        DnsRecord.Pointer pointer => pointer.Target,
        DnsRecord.Server server => $"{server.Port} {server.Target}",
        _ => record.ToString(),
    };

    [Theory]
    [InlineData("my_db.a", "10.43.0.1 10.43.0.2")]
    [InlineData("db.inner.a", "10.43.0.1")]
    [InlineData("two.a", "10.43.0.2")]
    [InlineData("my_db.b", "")]
    public void An_alias_counts_in_its_namespace_and_hides_no_Service(string name, string addresses)
    {
        static Service Aliased(string name, string address, string aliases) => new()
        {
            Metadata = new() { Name = name, Namespace = "a", Annotations = StringMap.Of((DnsAliases.Annotation, aliases)) },
            Spec = new() { ClusterIP = address },
        };
        var names = new ClusterNames([Aliased("one", "10.43.0.1", "My_db, db.inner,two"), Aliased("two", "10.43.0.2", "my_db")], []);

        DnsAnswer answer = names.Find(new DnsQuestion($"{name}.svc.cluster.local", DnsType.A))!;

        Assert.Equal(addresses, string.Join(' ', answer.Records.Select(Show).Order(StringComparer.Ordinal)));
    }

    private static ClusterNames Names() => Known;

    private static readonly ClusterNames Known = new(
        [
            ServiceTableTests.Web(),
            new Service { Metadata = new ObjectMeta { Name = "db", Namespace = "default" }, Spec = new ServiceSpec
            {
                ClusterIP = "None",
                Ports = [new ServicePort { Name = "sql", Port = 5432 }],
            } },
            new Service { Metadata = new ObjectMeta { Name = "both", Namespace = "default" }, Spec = new ServiceSpec
            {
                ClusterIP = "10.43.0.8",
                ClusterIPs = ["10.43.0.8", "fd43::8"],
            } },
            new Service { Metadata = new ObjectMeta { Name = "six", Namespace = "default" }, Spec = new ServiceSpec
            {
                ClusterIP = "None",
            } },
            new Service { Metadata = new ObjectMeta { Name = "outside", Namespace = "default" }, Spec = new ServiceSpec
            {
                Type = ServiceType.ExternalName,
                ExternalName = "Example.com.",
            } },
        ],
        [
            new EndpointSlice
            {
                Metadata = new ObjectMeta
                {
                    Name = "db-1",
                    Namespace = "default",
                    Labels = StringMap.Of(("kubernetes.io/service-name", "db")),
                },
                Ports = [new EndpointPort { Name = "sql", Port = 5432 }],
                Endpoints =
                [
                    new Endpoint { Addresses = ["10.42.1.6"] }, new Endpoint { Addresses = ["10.42.0.5"], Hostname = "db-0" },
                    new Endpoint { Addresses = ["10.42.1.7"], Conditions = new EndpointConditions { Ready = false } },
                ],
            },
            new EndpointSlice
            {
                Metadata = new ObjectMeta
                {
                    Name = "six-1",
                    Namespace = "default",
                    Labels = StringMap.Of(("kubernetes.io/service-name", "six")),
                },
                AddressType = "IPv6",
                Endpoints = [new Endpoint { Addresses = ["fd42::5"] }],
            },
        ]);
}
