using System.Net;
using Hive.Network.Dns;
using Hive.Network.Services;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

/// <summary>The Service <c>web</c> has the lasting address of the headless Service <c>php</c>.</summary>
public sealed class LastingAddressTests
{
    private static readonly Service Headless = new()
    {
        Metadata = new()
        {
            Name = "php",
            Namespace = "default",
            Annotations = StringMap.Of((DnsAliases.Annotation, "my_php"), (LastingAddress.Annotation, "web")),
        },
        Spec = new() { ClusterIP = "None" },
    };

    [Theory]
    [InlineData("php", "default", "10.43.0.9")]
    [InlineData("my_php", "default", "10.43.0.9")]
    [InlineData("php", "other", "")]
    public void Names_lead_to_the_lasting_address_of_their_own_namespace(string name, string spaceOfAddress, string expected)
    {
        var names = new ClusterNames([Headless, Lasting(spaceOfAddress)], []);

        DnsAnswer answer = names.Find(new DnsQuestion($"{name}.default.svc.cluster.local", DnsType.A))!;

        Assert.Equal(expected, string.Join(' ', answer.Records.OfType<DnsRecord.Address>().Select(record => record.Value)));
    }

    [Theory]
    [InlineData(true, "10.0.0.1")]
    [InlineData(false, "10.0.0.1 10.0.0.2")]
    public void Unready_pods_get_calls_only_if_none_is_ready(bool isFirstReady, string expected)
    {
        EndpointSlice slice = ServiceTableTests.Slice("http", 8080, ("10.0.0.1", isFirstReady), ("10.0.0.2", false));

        ServicePortRule rule = Assert.Single(ServiceTable.Build([Lasting("default")], [slice], new EndpointReach("here", [])).Rules);

        Assert.Equal(expected, string.Join(' ', rule.BackendsOfOtherPorts!.Value.Select(backend => backend.Address)));
    }

    [Theory]
    [InlineData("1/2", 3, "10.0.0.1 10.0.0.3")]
    [InlineData("2/2", 3, "10.0.0.2")]
    [InlineData("3/3", 2, "10.0.0.1")]
    [InlineData("4/3", 2, "10.0.0.1 10.0.0.2")]
    public void Address_of_a_replica_leads_to_its_share_of_the_pods(string share, int pods, string expected)
    {
        EndpointSlice slice = ServiceTableTests.Slice("http", 8080, [.. Enumerable.Range(1, pods).Select(pod => ($"10.0.0.{pod}", true))]);
        Service service = Annotated(Lasting("default"), LastingAddress.ShareAnnotation, share);

        ServicePortRule rule = Assert.Single(ServiceTable.Build([service], [slice], new EndpointReach("here", [])).Rules);

        Assert.Equal(expected, string.Join(' ', rule.BackendsOfOtherPorts!.Value.Select(backend => backend.Address)));
    }

    [Theory]
    [InlineData("10.0.0.2", "10.0.0.1 10.0.0.2")]
    [InlineData("10.0.0.7", "10.43.0.9 10.43.0.10")]
    public void Only_a_replica_gets_the_addresses_of_the_pods(string asker, string expected)
    {
        Service first = Lasting("default");
        Service second = first with { Metadata = first.Metadata with { Name = "web-2" }, Spec = new() { ClusterIP = "10.43.0.10" } };
        EndpointSlice slice = ServiceTableTests.Slice("http", 8080, ("10.0.0.1", true), ("10.0.0.2", true));
        slice = slice with { Metadata = slice.Metadata with { Labels = StringMap.Of(("kubernetes.io/service-name", "php")) } };
        var names = new ClusterNames([Annotated(Headless, LastingAddress.Annotation, "web,web-2"), first, second], [slice]);

        DnsAnswer answer = names.Find(new DnsQuestion("php.default.svc.cluster.local", DnsType.A) { Asker = IPAddress.Parse(asker) })!;

        Assert.Equal(expected, string.Join(' ', answer.Records.OfType<DnsRecord.Address>().Select(record => record.Value)));
    }

    [Theory]
    [InlineData("my_php", "default", "proxy", true)]
    [InlineData("php", "default", "proxy", true)]
    [InlineData("web", "default", "proxy", false)]
    [InlineData("php", "original", "proxy", false)]
    [InlineData("php", "default", "original", false)]
    public void Name_crosses_namespaces_only_between_members_of_its_network(string name, string ofOwner, string ofAsker, bool isFound)
    {
        static Namespace Labelled(string space, string value) =>
            new() { Metadata = new() { Name = space, Labels = StringMap.Of((SharedNetworks.LabelOf("edge"), value)) } };
        Service[] services = [Annotated(Headless, SharedNetworks.Annotation, "edge"), Lasting("default")];
        var names = new ClusterNames(services, [], namespaces: [Labelled("default", ofOwner), Labelled("proxy", ofAsker)]);

        DnsAnswer answer = names.Find(new DnsQuestion($"{name}.proxy.svc.cluster.local", DnsType.A))!;

        Assert.Equal(isFound ? DnsCode.Ok : DnsCode.NoSuchName, answer.Code);
    }

    private static Service Annotated(Service service, string key, string value) =>
        service with { Metadata = service.Metadata with { Annotations = service.Metadata.Annotations.With(key, value) } };

    private static Service Lasting(string space)
    {
        Service web = ServiceTableTests.Web();
        StringMap annotations = StringMap.Of((LastingAddress.AllPortsAnnotation, "true"));
        return web with { Metadata = web.Metadata with { Namespace = space, Annotations = annotations } };
    }
}
