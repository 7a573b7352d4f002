using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

public sealed class LoadBalancerTests
{
    private static Service Balanced(string name, string asked = "", string? of = null) => new()
    {
        Metadata = new ObjectMeta { Namespace = "default", Name = name, Uid = name },
        Spec = new ServiceSpec
        {
            Type = ServiceType.LoadBalancer,
            ClusterIP = "10.43.7.7",
            LoadBalancerIP = asked,
            LoadBalancerClass = of,
            Ports = [new ServicePort { Port = 80 }],
        },
    };

    private static Cluster WithRange(string? range) =>
        Cluster.Leading(new LoadBalancerController(range is not null && AddressSpan.TryParse(range, out var span) ? span : null));

    private static string AddressOf(Cluster cluster, string name) =>
        cluster.Get<Service>("default", name).Status.LoadBalancer.Ingress.FirstOrDefault()?.Ip ?? "";

    [Fact]
    public void Each_load_balancer_gets_a_unique_address_and_keeps_it()
    {
        var cluster = WithRange("192.168.1.240-192.168.1.241");
        cluster.Put(Balanced("a"));
        cluster.Put(Balanced("b", asked: "192.168.1.241"));
        cluster.Settle();
        string[] given = [AddressOf(cluster, "a"), AddressOf(cluster, "b")];
        Assert.Equal(["192.168.1.240", "192.168.1.241"], given.Order(StringComparer.Ordinal));

        cluster.Put(Balanced("c"));
        cluster.Settle();
        Assert.Equal([.. given, ""], new[] { AddressOf(cluster, "a"), AddressOf(cluster, "b"), AddressOf(cluster, "c") });
    }

    [Fact]
    public void Address_of_a_node_is_not_assigned_and_is_taken_back()
    {
        static Node At(string address) => new()
        {
            Metadata = new ObjectMeta { Name = address, Uid = address },
            Status = new NodeStatus { Addresses = [new NodeAddress { Type = NodeAddressType.InternalIP, Address = address }] },
        };
        var cluster = WithRange("192.168.1.1-192.168.1.3");
        cluster.Put(At("192.168.1.1"));
        cluster.Put(Balanced("a"));
        cluster.Put(Balanced("b", asked: "192.168.1.1"));
        cluster.Settle();
        Assert.Equal(("192.168.1.2", ""), (AddressOf(cluster, "a"), AddressOf(cluster, "b")));

        cluster.Put(At("192.168.1.2"));
        cluster.Settle();
        Assert.Equal("192.168.1.3", AddressOf(cluster, "a"));
    }

    [Fact]
    public void Load_balancer_without_an_address_range_stays_pending_with_an_event()
    {
        var cluster = WithRange(null);
        cluster.Put(Balanced("a"));
        cluster.Settle();

        Assert.Equal("", AddressOf(cluster, "a"));
        Assert.Contains("loadBalancerRange", Assert.Single(cluster.All<Event>(), said => said.InvolvedObject.Name == "a").Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void Load_balancer_of_another_class_is_ignored()
    {
        var cluster = WithRange("192.168.1.240/28");
        cluster.Put(Balanced("a", of: "example.com/other"));
        cluster.Settle();

        Assert.Equal("", AddressOf(cluster, "a"));
        Assert.Empty(cluster.Get<Service>("default", "a").Status.Conditions);
    }
}
