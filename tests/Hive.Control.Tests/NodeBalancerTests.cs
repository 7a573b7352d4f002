using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Load balancers in a cluster without a range of addresses.</summary>
public sealed class NodeBalancerTests
{
    private readonly Cluster _cluster = Cluster.Leading(new LoadBalancerController(null, new MachineUse([12_380], ["10.0.0.240"])));

    public NodeBalancerTests()
    {
        PutNode("10.0.0.1", ConditionStatus.True);
        PutNode("10.0.0.2", ConditionStatus.True);
        PutNode("10.0.0.3", ConditionStatus.Unknown);
    }

    [Fact]
    public void Service_gets_the_addresses_of_the_ready_nodes()
    {
        Put("a", 5432);
        Assert.Equal("10.0.0.1 10.0.0.2", AddressesOf("a"));

        PutNode("10.0.0.1", ConditionStatus.Unknown);
        Assert.Equal("10.0.0.2", AddressesOf("a"));
    }

    [Theory]
    [InlineData(22, "the machines")]
    [InlineData(12_380, "the machines")]
    [InlineData(443, "Hive's Ingress")]
    [InlineData(30_080, "node ports")]
    public void Port_of_the_machines_is_not_given(int port, string owner)
    {
        Put("a", port);

        Assert.Equal("", AddressesOf("a"));
        Assert.Contains(owner, Assert.Single(Get("a").Status.Conditions).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Older_Service_cannot_take_a_port_from_its_holder_and_keeps_its_own()
    {
        Put("a", 25);
        Put("b", 5432);
        _cluster.Change<Service>("default", "a", a => a with { Spec = a.Spec with { Ports = [.. a.Spec.Ports, PortOf(5432)] } });
        _cluster.Settle();
        Assert.Equal((true, false, true), (Holds("a", 25), Holds("a", 5432), Holds("b", 5432)));

        _cluster.Remove<Service>("default", "b");
        _cluster.Settle();
        Assert.True(Holds("a", 5432));
    }

    [Fact]
    public void Another_load_balancer_keeps_its_addresses_and_gets_new_Services()
    {
        Put("a", 25);
        _cluster.Change<Service>("default", "a",
            a => a with { Status = a.Status with { LoadBalancer = new() { Ingress = [new() { Ip = "192.0.2.1" }] } } });
        Put("b", 5432);

        Assert.Equal(("192.0.2.1", ""), (AddressesOf("a"), AddressesOf("b")));
    }

    [Theory]
    [InlineData("kube-system", "")]
    [InlineData("default", "10.0.0.1 10.0.0.2")]
    public void Only_an_administrators_load_balancer_keeps_Services_off_the_nodes(string space, string addresses)
    {
        _cluster.Put(new DaemonSet
        {
            Metadata = new() { Namespace = space, Name = "vip" },
            Spec = new() { Template = new() { Spec = new() { Containers = [new() { Name = "c", Image = "kube-vip:1" }] } } },
        });
        Put("a", 25);

        Assert.Equal(addresses, AddressesOf("a"));
    }

    [Theory]
    [InlineData("none", "")]
    [InlineData("10.0.0.240-10.0.0.250", "10.0.0.241")]
    public void Setting_takes_a_Service_off_the_nodes(string choice, string addresses)
    {
        Put("a", 25);
        _cluster.Set(SettingTable.LoadBalancers, choice);
        _cluster.Settle();

        Assert.Equal((addresses, false), (AddressesOf("a"), Holds("a", 25)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Node_port_of_a_former_range_and_external_address_keep_their_port(bool isNodePort)
    {
        ServiceSpec spec = isNodePort
            ? new() { Type = ServiceType.NodePort, Ports = [new() { Port = 80, NodePort = 5432 }] }
            : new() { ExternalIPs = ["10.0.0.1"], Ports = [PortOf(5432)] };
        _cluster.Put(new Service { Metadata = new() { Namespace = "kube-system", Name = "first", Uid = "first" }, Spec = spec });
        Put("a", 5432);
        Assert.False(Holds("a", 5432));

        _cluster.Remove<Service>("kube-system", "first");
        _cluster.Settle();
        Assert.True(Holds("a", 5432));
    }

    [Fact]
    public void Addresses_that_another_load_balancer_clears_are_not_given_again()
    {
        Put("a", 25);
        _cluster.Put(new DaemonSet
        {
            Metadata = new() { Namespace = "kube-system", Name = "speaker" },
            Spec = new() { Template = new() { Spec = new() { Containers = [new() { Name = "c", Image = "metallb:1" }] } } },
        });
        _cluster.Change<Service>("default", "a", a => a with { Status = a.Status with { LoadBalancer = new() } });
        _cluster.Settle();

        Assert.Equal("", AddressesOf("a"));
    }

    private static ServicePort PortOf(int port) => new() { Name = $"p{port}", Port = port };

    private Service Get(string name) => _cluster.Get<Service>("default", name);

    private bool Holds(string name, int port) =>
        NodeBalancing.HeldBy(Get(name)).Select(NodeBalancing.KeyOf).Contains(NodeBalancing.KeyOf(PortOf(port)));

    private string AddressesOf(string name) => string.Join(' ', Get(name).Status.LoadBalancer.Ingress.Select(entry => entry.Ip));

    private void Put(string name, int port)
    {
        _cluster.Put(new Service
        {
            Metadata = new ObjectMeta { Namespace = "default", Name = name, Uid = name },
            Spec = new ServiceSpec { Type = ServiceType.LoadBalancer, ClusterIP = "10.43.7.7", Ports = [PortOf(port)] },
        });
        _cluster.Settle();
    }

    private void PutNode(string address, string ready)
    {
        _cluster.Put(new Node
        {
            Metadata = new() { Name = address, Uid = address, Annotations = StringMap.Of((HiveIngress.PortsAnnotation, "80,443")) },
            Status = new NodeStatus
            {
                Addresses = [new NodeAddress { Type = NodeAddressType.InternalIP, Address = address }],
                Conditions = [new NodeCondition { Type = "Ready", Status = ready }],
            },
        });
        _cluster.Settle();
    }
}
