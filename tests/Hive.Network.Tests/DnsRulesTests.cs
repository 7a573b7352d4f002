using System.Net;
using Hive.Network.Services;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

public sealed class DnsRulesTests
{
    private const string Former = "10.43.0.10", Moved = "10.96.0.10";

    private static readonly Service Dns = ServiceAt(DnsService.Namespace, DnsService.Name, Former, port: 53);

    [Fact]
    public void DNS_has_one_address_while_the_range_is_unchanged() => Assert.Equal([Former], AddressesOfDns(Former, Dns));

    [Fact]
    public void DNS_has_both_addresses_after_the_range_has_moved() => Assert.Equal([Former, Moved], AddressesOfDns(Moved, Dns));

    [Fact]
    public void Other_Service_at_the_new_address_keeps_its_port() =>
        Assert.Equal([Former], AddressesOfDns(Moved, Dns, ServiceAt("shop", "names", Moved, port: 53)));

    [Fact]
    public void Other_Service_at_the_new_address_shares_it_on_another_port() =>
        Assert.Equal([Former, Moved], AddressesOfDns(Moved, Dns, ServiceAt("shop", "web", Moved, port: 80)));

    [Fact]
    public void Address_of_another_family_is_not_added() => Assert.Equal([Former], AddressesOfDns("fd43::a", Dns));

    private static string[] AddressesOfDns(string ofRange, params Service[] services)
    {
        ServiceTable table = DnsRules.AddTo(ServiceTable.Build(services, [], new EndpointReach("here", [])), IPAddress.Parse(ofRange));
        ServicePortRule rule = Assert.Single(table.Rules, one => one.Owner?.Name == DnsService.Name);
        return [.. rule.ClusterAddresses.Select(address => $"{address}")];
    }

    private static Service ServiceAt(string space, string name, string address, int port) => new()
    {
        Metadata = new ObjectMeta { Namespace = space, Name = name },
        Spec = new ServiceSpec { ClusterIP = address, Ports = [new ServicePort { Protocol = Protocol.UDP, Port = port }] },
    };
}
