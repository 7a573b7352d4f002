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

    private static Service Lasting(string space)
    {
        Service web = ServiceTableTests.Web();
        StringMap annotations = StringMap.Of((LastingAddress.AllPortsAnnotation, "true"));
        return web with { Metadata = web.Metadata with { Namespace = space, Annotations = annotations } };
    }
}
