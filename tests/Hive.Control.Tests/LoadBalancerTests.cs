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
    public void Load_balancer_without_a_range_and_without_nodes_stays_pending_with_an_event()
    {
        var cluster = WithRange(null);
        cluster.Put(Balanced("a"));
        cluster.Settle();

        Assert.Equal("", AddressOf(cluster, "a"));
        Assert.Contains("loadBalancers", Assert.Single(cluster.All<Event>(), said => said.InvolvedObject.Name == "a").Message,
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("default", "UDP", "", "Cluster", "")]
    [InlineData("default", "TCP", "", "Cluster", "also uses the port 80/TCP")]
    [InlineData("default", "UDP", "", "Local", "externalTrafficPolicy")]
    [InlineData("kube-system", "UDP", "", "Cluster", "allow-shared-ip")]
    [InlineData("kube-system", "UDP", "other", "Cluster", "allow-shared-ip")]
    [InlineData("kube-system", "UDP", "dns", "Cluster", "")]
    public void Service_shares_the_address_that_it_asks_for_unless_something_speaks_against_it(
        string space, string protocol, string key, string policy, string obstacle)
    {
        var cluster = WithRange("192.168.1.240-192.168.1.241");
        cluster.Put(Annotated(Balanced("a"), "metallb.universe.tf/allow-shared-ip", "dns"));
        cluster.Settle();
        Service second = Annotated(Annotated(On(Balanced("b"), protocol), "metallb.io/loadBalancerIPs", "fd00::1, 192.168.1.240"),
            "metallb.io/allow-shared-ip", key);
        cluster.Put(second with
        {
            Metadata = second.Metadata with { Namespace = space },
            Spec = second.Spec with { ExternalTrafficPolicy = policy },
        });
        cluster.Settle();

        ServiceStatus status = cluster.Get<Service>(space, "b").Status;
        Assert.Equal("192.168.1.240", AddressOf(cluster, "a"));
        Assert.Equal(obstacle.Length == 0 ? ["192.168.1.240"] : [], status.LoadBalancer.Ingress.Select(entry => entry.Ip));
        Assert.Contains(obstacle, string.Concat(status.Conditions.Select(c => c.Message)), StringComparison.Ordinal);
    }

    [Fact]
    public void Services_with_one_key_share_an_address_until_their_ports_collide()
    {
        var cluster = WithRange("192.168.1.240-192.168.1.242");
        cluster.Put(Annotated(Balanced("a"), "metallb.io/allow-shared-ip", "dns"));
        cluster.Put(Annotated(On(Balanced("b"), "UDP"), "metallb.io/allow-shared-ip", "dns"));
        cluster.Put(On(Balanced("c"), "SCTP"));
        cluster.Settle();
        Assert.Equal(["192.168.1.240", "192.168.1.240", "192.168.1.241"], "abc".Select(name => AddressOf(cluster, $"{name}")));

        cluster.Put(On(cluster.Get<Service>("default", "b"), "TCP"));
        cluster.Settle();
        Assert.Equal(["192.168.1.240", "192.168.1.242", "192.168.1.241"], "abc".Select(name => AddressOf(cluster, $"{name}")));
    }

    private static Service On(Service service, string protocol) =>
        service with { Spec = service.Spec with { Ports = [new ServicePort { Port = 80, Protocol = protocol }] } };

    private static Service Annotated(Service service, string name, string value) =>
        service with { Metadata = service.Metadata with { Annotations = service.Metadata.Annotations.With(name, value) } };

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
