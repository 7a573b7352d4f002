using Hive.Objects;

namespace Hive.Control.Tests;

public sealed class IngressAddressTests
{
    private const string Address = "192.168.1.200";
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public IngressAddressTests()
    {
        _drones = new Drones(_cluster);
        _drones.Join(Serving(1), Serving(2), Serving(3));
        _cluster.Put(new Ingress { Metadata = new() { Namespace = "default", Name = "web" }, Spec = new() { IngressClassName = "nginx" } });
        _cluster.Put(new IngressClass { Metadata = new() { Name = "nginx" }, Spec = new() { Controller = HiveIngress.Controller } });
        _cluster.Set(SettingTable.IngressAddress, Address);
        _cluster.Settle();
    }

    [Fact]
    public void Ingress_of_a_further_class_shows_the_address_while_a_node_can_hold_it()
    {
        Assert.Equal([Address], Shown());
        _cluster.Set(SettingTable.IngressAddress, "192.168.9.9");
        Assert.Equal(("", ""), Holders());
        Assert.Equal(["192.168.1.1", "192.168.1.2", "192.168.1.3"], Shown());
    }

    [Fact]
    public void Cordoned_holder_hands_the_address_over_and_does_not_get_it_back()
    {
        Cordon("n1", true);
        Assert.Equal(("n2 n3 n1", "n1"), Holders());
        Assert.Equal(["n2", "n3"], ReadyEndpoints());
        Cordon("n1", false);
        Assert.Equal(("n2 n3 n1", "n1"), Holders());
    }

    [Fact]
    public void Lost_holder_is_followed_by_the_first_that_stands_by_and_gets_no_packets()
    {
        _drones.Lose("n1");
        Assert.Equal(("n2 n3 n1", ""), Holders());
    }

    [Fact]
    public void Cordoned_nodes_serve_if_there_are_no_others()
    {
        foreach (string node in (string[])["n1", "n2", "n3"]) Cordon(node, true);
        Assert.Equal(("n1 n2 n3", ""), Holders());
        Assert.Equal(["n1", "n2", "n3"], ReadyEndpoints());
    }

    [Fact]
    public void Node_with_a_fault_or_an_earlier_release_holds_nothing()
    {
        Node faulty = Serving(1);
        StringMap annotations = faulty.Metadata.Annotations.With(HiveIngress.FaultAnnotation, HiveIngress.FaultText("80,443", "silent"));
        _cluster.Change<Node>("", "n1", node => node with { Metadata = node.Metadata with { Annotations = annotations } });
        var earlier = new NodeSystemInfo { KubeletVersion = "v1.34.0+hive0.2.0.e58f03fe" };
        _cluster.Change<Node>("", "n2", node => node with { Status = node.Status with { NodeInfo = earlier } });
        Assert.Equal(("n3", ""), Holders());
        Assert.Equal(["n3"], ReadyEndpoints());
    }

    [Fact]
    public void Address_keeps_port_80_if_port_443_is_taken_on_all_nodes()
    {
        StringMap annotations = Serving(1).Metadata.Annotations
            .With(HiveIngress.PortsAnnotation, "80")
            .With(HiveIngress.FaultAnnotation, HiveIngress.FaultText("80", "taken"));
        foreach (string name in (string[])["n1", "n2", "n3"])
        {
            _cluster.Change<Node>("", name, node => node with { Metadata = node.Metadata with { Annotations = annotations } });
        }
        Assert.Equal(("n1 n2 n3", ""), Holders());
        var ports = _cluster.All<EndpointSlice>(IngressState.Namespace).SelectMany(slice => slice.Ports);
        Assert.Equal(["http"], ports.Select(port => port.Name));
    }

    internal static Node Serving(int number)
    {
        Node node = Samples.Node($"n{number}");
        var annotations = StringMap.Of((HiveIngress.PortsAnnotation, "80,443"), (NodeProxy.Annotation, $"80,443,{Address}"));
        return node with
        {
            Metadata = node.Metadata with { Annotations = annotations },
            Status = node.Status with { Addresses = [new() { Type = "InternalIP", Address = $"192.168.1.{number}" }] },
        };
    }

    private void Cordon(string name, bool isCordoned) =>
        _cluster.Change<Node>("", name, node => node with { Spec = node.Spec with { Unschedulable = isCordoned } });

    private (string Holders, string Former) Holders()
    {
        _cluster.Settle();
        var state = IngressState.Of(_cluster.Get<Service>(IngressState.Namespace, IngressState.ServiceName));
        return (string.Join(' ', state.Holders), state.FormerHolder);
    }

    private IEnumerable<string> Shown() => _cluster.Get<Ingress>("default", "web").Status.LoadBalancer.Ingress.Select(entry => entry.Ip);

    private IEnumerable<string> ReadyEndpoints() => _cluster.All<EndpointSlice>(IngressState.Namespace)
        .SelectMany(slice => slice.Endpoints).Where(one => one.Conditions.Ready == true).Select(one => one.NodeName!);
}
