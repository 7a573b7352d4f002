using System.Net;
using Hive.Network.Nftables;
using Hive.Network.Pods;
using Hive.Network.Services;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

public sealed class ReservedPortsTests
{
    private const string Member = "192.0.2.1", Other = "192.0.2.9";
    private static readonly ReservedPorts Reserved = new([IPAddress.Parse(Member)], [7443]);

    [Theory]
    [InlineData(Member, 22, "TCP", false)]
    [InlineData(Member, 7443, "TCP", false)]
    [InlineData(Member, 51872, "UDP", false)]
    [InlineData("127.0.0.1", 6443, "TCP", false)]
    [InlineData(Member, 22, "UDP", true)]
    [InlineData(Member, 5432, "TCP", true)]
    [InlineData(Other, 22, "TCP", true)]
    public void Only_the_ports_of_SSH_and_Hive_on_a_member_get_no_rule(string address, int port, string protocol, bool isAllowed)
    {
        NftContents rules = ServiceRuleset.Write(TableOf(External(address, new() { Port = port, Protocol = protocol })));

        Assert.Equal(isAllowed, rules.Elements.Keys.Any(element => element.Key.StartsWith(address, StringComparison.Ordinal)));
        Assert.Equal(isAllowed, Reserved.Allows(new HostPort(protocol, address, port, 8080)));
    }

    [Fact]
    public void Reserved_port_on_all_addresses_gets_no_rule()
    {
        Assert.False(Reserved.Allows(new HostPort("TCP", "", 10250, 8080)));
        Assert.Equal(0, TableOf(External(Other, new() { Port = 80, NodePort = 7443 })).Rules[0].NodePort);
    }

    [Fact]
    public void Cluster_address_of_another_Service_gets_no_rule()
    {
        Service web = ServiceTableTests.Web();

        ServiceTable table = TableOf(web, External(web.Spec.ClusterIP, new() { Port = 80 }));

        Assert.Equal([0, 0], table.Rules.Select(rule => rule.ExternalAddresses.Length));
    }

    private static ServiceTable TableOf(params Service[] services) =>
        Reserved.Restrict(ServiceTable.Build(services, [], new EndpointReach("here", [])));

    private static Service External(string address, ServicePort port) => new()
    {
        Metadata = new() { Namespace = "a", Name = "git" },
        Spec = new() { ClusterIP = "10.43.0.8", ExternalIPs = [address], Ports = [port] },
    };
}
