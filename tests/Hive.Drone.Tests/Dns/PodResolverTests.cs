using System.Net;
using Hive.Drone.Contracts;
using Hive.Drone.Dns;
using Hive.Objects;
using Xunit;

namespace Hive.Drone.Tests.Dns;

public sealed class PodResolverTests
{
    private static readonly IPAddress Cluster = IPAddress.Parse("10.43.0.10");
    private static readonly ResolverConfiguration Machine =
        ResolverConfiguration.Read("# a comment\nnameserver 127.0.0.53\nnameserver 9.9.9.9\nsearch example.com .\noptions edns0\n");

    private const string InCluster =
        "nameserver 10.43.0.10\nsearch shop.svc.cluster.local svc.cluster.local cluster.local example.com\noptions ndots:5\n";
    private const string OfMachine = "nameserver 127.0.0.53\nnameserver 9.9.9.9\nsearch example.com\noptions edns0\n";

    [Theory]
    [InlineData("", false, InCluster)]
    [InlineData(DNSPolicy.ClusterFirst, false, InCluster)]
    [InlineData(DNSPolicy.ClusterFirst, true, OfMachine)]
    [InlineData(DNSPolicy.ClusterFirstWithHostNet, true, InCluster)]
    [InlineData(DNSPolicy.Default, true, OfMachine)]
    // The loopback address of the machine does not lead to the machine from inside a pod.
    [InlineData(DNSPolicy.Default, false, "nameserver 10.43.0.10\nnameserver 9.9.9.9\nsearch example.com\noptions edns0\n")]
    public void DNS_policy_selects_the_name_servers_of_a_pod(string policy, bool hostNetwork, string expected) =>
        Assert.Equal(expected, PodResolver.Of(Pod(policy, hostNetwork, null), Cluster, Machine).ToString());

    [Fact]
    public void Custom_DNS_settings_are_added_and_custom_options_replace_the_defaults()
    {
        var own = new PodDNSConfig
        {
            Nameservers = ["1.1.1.1"],
            Searches = ["own.example"],
            Options = [new PodDNSConfigOption { Name = "ndots", Value = "2" }, new PodDNSConfigOption { Name = "rotate" }],
        };

        Assert.Equal("nameserver 1.1.1.1\nsearch own.example\noptions ndots:2 rotate\n",
            PodResolver.Of(Pod(DNSPolicy.None, false, own), Cluster, Machine).ToString());
        Assert.Equal(
            "nameserver 10.43.0.10\nnameserver 1.1.1.1\nsearch shop.svc.cluster.local svc.cluster.local cluster.local example.com own.example\noptions ndots:2 rotate\n",
            PodResolver.Of(Pod(DNSPolicy.ClusterFirst, false, own), Cluster, Machine).ToString());
    }

    private static Pod Pod(string policy, bool hostNetwork, PodDNSConfig? own) => new()
    {
        Metadata = new ObjectMeta { Name = "p", Namespace = "shop" },
        Spec = new PodSpec { DnsPolicy = policy, HostNetwork = hostNetwork, DnsConfig = own },
    };
}
