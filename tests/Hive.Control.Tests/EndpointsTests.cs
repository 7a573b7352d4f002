using Hive.Control.Controllers;
using Hive.Objects;

namespace Hive.Control.Tests;

public sealed class EndpointsTests
{
    private readonly Cluster _cluster = Cluster.Leading(
        new EndpointsController(), new EndpointSliceController(), new EndpointSliceMirroringController(),
        new KubernetesServiceController(System.Net.IPAddress.Parse("10.43.0.1")), new NamespaceController(), new GarbageCollector());

    private Pod Running(string name, string address, bool ready = true, int port = 8000) => _cluster.Put(Samples.Started(
        Samples.Pod(name, Samples.Spec(ports: new ContainerPort { Name = "http", Port = port, Protocol = "TCP" }), node: "n1"),
        _cluster.Now.Wall.ToTime(), address, ready));

    private List<EndpointSlice> Slices => _cluster.All<EndpointSlice>()
        .Where(slice => slice.Metadata.Labels.Get("kubernetes.io/service-name") == "web").ToList();

    [Fact]
    public void Slices_mark_which_pods_are_ready()
    {
        _cluster.Put(Samples.Service("web"));
        Running("a", "10.42.0.1");
        Running("b", "10.42.0.2", ready: false);
        _cluster.Put(Samples.Pod("unstarted"));
        _cluster.Settle();

        var subset = Assert.Single(_cluster.Get<Hive.Objects.Endpoints>("default", "web").Subsets);
        Assert.Equal(["10.42.0.1"], subset.Addresses.Select(address => address.Ip));
        Assert.Equal(["10.42.0.2"], subset.NotReadyAddresses.Select(address => address.Ip));
        Assert.Equal(("http", 8080, "TCP"), (subset.Ports[0].Name, subset.Ports[0].Port, subset.Ports[0].Protocol));
        var slice = Assert.Single(Slices);
        Assert.Equal("IPv4", slice.AddressType);
        Assert.Equal([true, false], slice.Endpoints.OrderBy(endpoint => endpoint.Addresses[0], StringComparer.Ordinal)
            .Select(endpoint => endpoint.Conditions.Ready!.Value));
    }

    [Fact]
    public void Service_of_two_families_has_slices_of_both()
    {
        var service = Samples.Service("web");
        _cluster.Put(service with { Spec = service.Spec with { IpFamilies = ["IPv6", "IPv4"], IpFamilyPolicy = "RequireDualStack" } });
        Running("a", "10.42.0.1");
        _cluster.Change<Pod>("default", "a", pod => pod with
        {
            Status = pod.Status with { PodIPs = [new PodIP { Ip = "10.42.0.1" }, new PodIP { Ip = "fd42::1" }] },
        });
        Running("b", "10.42.0.2");
        _cluster.Settle();

        Assert.Equal(["IPv4 10.42.0.1 10.42.0.2", "IPv6 fd42::1"], Slices.Select(
            slice => $"{slice.AddressType} {string.Join(' ', slice.Endpoints.SelectMany(endpoint => endpoint.Addresses).Order(StringComparer.Ordinal))}").Order(StringComparer.Ordinal));
        // The older form shows the Service's first family.
        Assert.Equal(["fd42::1"], Assert.Single(_cluster.Get<Hive.Objects.Endpoints>("default", "web").Subsets).Addresses.Select(
            address => address.Ip));
    }

    /// <summary>Older versions stored families that the cluster does not have.</summary>
    [Fact]
    public void Addresses_of_a_service_outweigh_its_families()
    {
        var service = Samples.Service("web");
        _cluster.Put(service with { Spec = service.Spec with { IpFamilies = ["IPv6"], ClusterIPs = [service.Spec.ClusterIP] } });
        Running("a", "10.42.0.1");
        _cluster.Settle();

        Assert.Equal(["10.42.0.1"], Assert.Single(Assert.Single(Slices).Endpoints).Addresses);
        Assert.Equal("10.42.0.1", Assert.Single(
            Assert.Single(_cluster.Get<Hive.Objects.Endpoints>("default", "web").Subsets).Addresses).Ip);
    }

    [Fact]
    public void Terminating_pod_becomes_not_ready_first()
    {
        _cluster.Put(Samples.Service("web"));
        Running("a", "10.42.0.1");
        _cluster.Settle();
        _cluster.Change<Pod>("default", "a", pod => pod with { Metadata = pod.Metadata with { DeletionTimestamp = new Time(1) } });
        _cluster.Settle();
        var conditions = Assert.Single(Assert.Single(Slices).Endpoints).Conditions;
        Assert.Equal((false, true, true), (conditions.Ready, conditions.Serving, conditions.Terminating));
        Assert.Empty(_cluster.Get<Hive.Objects.Endpoints>("default", "web").Subsets);
    }

    /// <summary>Pods of a DaemonSet stay bound to a lost node for ever.</summary>
    [Fact]
    public void Pod_on_a_lost_node_gets_no_traffic_until_the_node_returns()
    {
        _cluster.Put(Samples.Node("n1"));
        _cluster.Put(Samples.Service("web"));
        Running("a", "10.42.0.1");
        _cluster.Settle();
        Assert.Equal((true, true), ConditionsOfA());

        Taint([new Taint { Key = NodeTaints.Unreachable, Effect = TaintEffect.NoExecute }]);
        Assert.Equal((false, false), ConditionsOfA());
        Assert.Empty(Assert.Single(_cluster.Get<Hive.Objects.Endpoints>("default", "web").Subsets).Addresses);

        Taint([]);
        Assert.Equal((true, true), ConditionsOfA());

        (bool?, bool?) ConditionsOfA() => Assert.Single(Assert.Single(Slices).Endpoints).Conditions is var conditions
            ? (conditions.Ready, conditions.Serving)
            : default;
        void Taint(IReadOnlyList<Taint> taints)
        {
            _cluster.Change<Node>("", "n1", node => node with { Spec = node.Spec with { Taints = taints } });
            _cluster.Settle();
        }
    }

    [Fact]
    public void Named_port_is_looked_up_in_each_pod()
    {
        _cluster.Put(Samples.Service("web", new ServicePort { Name = "http", Port = 80, TargetPort = "http", Protocol = "TCP" }));
        Running("a", "10.42.0.1", port: 8000);
        Running("b", "10.42.0.2", port: 9000);
        _cluster.Settle();
        Assert.Equal([8000, 9000], Slices.Select(slice => slice.Ports[0].Port!.Value).Order());
        Assert.Equal([8000, 9000], _cluster.Get<Hive.Objects.Endpoints>("default", "web").Subsets.Select(subset => subset.Ports[0].Port)
            .Order());
    }

    [Fact]
    public void Named_port_of_an_init_container_counts_only_for_a_sidecar()
    {
        static Container Init(string name, string policy, int port) =>
            new() { Name = name, RestartPolicy = policy, Ports = [new() { Name = "side", Port = port }] };
        Container[] inits = [Init("once", RestartPolicy.Never, 81), Init("proxy", RestartPolicy.Always, 82)];
        _cluster.Put(Samples.Service("web", new ServicePort { Name = "http", Port = 80, TargetPort = "side", Protocol = "TCP" }));
        Running("a", "10.42.0.1");

        _cluster.Change<Pod>("default", "a", pod => pod with { Spec = pod.Spec with { InitContainers = inits } });
        _cluster.Settle();

        Assert.Equal(82, Assert.Single(Slices).Ports[0].Port);
    }

    [Fact]
    public void Slice_has_at_most_100_pods_and_a_change_of_one_pod_writes_one_slice()
    {
        _cluster.Put(Samples.Service("web"));
        for (int i = 0; i < 250; i++) Running($"p{i:000}", $"10.42.{i / 200}.{i % 200 + 1}");
        _cluster.Settle();
        Assert.Equal([50, 100, 100], Slices.Select(slice => slice.Endpoints.Count).Order());

        var before = _cluster.View.All<EndpointSlice>().ToDictionary(slice => slice.Key, slice => slice.ModifiedAt);
        _cluster.Change<Pod>("default", "p100", pod => Samples.Started(pod, new Time(5), pod.Status.PodIP, ready: false));
        _cluster.Settle();
        Assert.Single(_cluster.View.All<EndpointSlice>(), slice => before[slice.Key] != slice.ModifiedAt);
    }

    [Fact]
    public void Service_without_pods_has_an_empty_slice_and_without_a_selector_no_slice()
    {
        _cluster.Put(Samples.Service("web"));
        var bare = Samples.Service("bare");
        _cluster.Put(bare with { Spec = bare.Spec with { Selector = StringMap.Empty } });
        _cluster.Settle();
        Assert.Empty(Assert.Single(Slices).Endpoints);
        Assert.Null(_cluster.Find<Hive.Objects.Endpoints>("default", "bare"));
    }

    [Fact]
    public void Endpoints_are_deleted_with_their_service()
    {
        _cluster.Put(Samples.Service("web"));
        Running("a", "10.42.0.1");
        _cluster.Settle();
        _cluster.Remove<Service>("default", "web");
        _cluster.Settle();
        Assert.Null(_cluster.Find<Hive.Objects.Endpoints>("default", "web"));
        Assert.Empty(Slices);
    }

    [Fact]
    public void Kubernetes_service_points_to_the_live_queens()
    {
        _cluster.PutRaw(HiveKeys.Queen(new MemberId(1)), """{"address":"10.0.0.1","port":6443}""");
        _cluster.PutRaw(HiveKeys.Queen(new MemberId(2)), """{"address":"10.0.0.2","port":6443}""");
        _cluster.PutRaw(HiveKeys.Queen(new MemberId(3)), """{"address":"10.0.0.1","port":7443}""");
        _cluster.Settle();
        Assert.Equal("10.43.0.1", _cluster.Get<Service>("default", "kubernetes").Spec.ClusterIP);
        Assert.Equal(["10.0.0.1,10.0.0.2:6443", "10.0.0.1:7443"], Queens());
        Assert.Equal(2, _cluster.All<EndpointSlice>("default").Count);

        _cluster.DeleteRaw(HiveKeys.Queen(new MemberId(1)));
        _cluster.DeleteRaw(HiveKeys.Queen(new MemberId(3)));
        _cluster.Settle();
        Assert.Equal(["10.0.0.2:6443"], Queens());
        Assert.Single(_cluster.All<EndpointSlice>("default"));
        _cluster.Remove<Service>("default", "kubernetes");
        _cluster.Settle();
        Assert.NotNull(_cluster.Find<Service>("default", "kubernetes"));

        string[] Queens() => [.. _cluster.Get<Hive.Objects.Endpoints>("default", "kubernetes").Subsets
            .Select(subset => $"{string.Join(",", subset.Addresses.Select(address => address.Ip))}:{subset.Ports[0].Port}")];
    }

    private void PutByHand(string address, StringMap? labels = null) => _cluster.Put(new Hive.Objects.Endpoints
    {
        Metadata = new ObjectMeta { Name = "web", Namespace = "default", Labels = labels ?? StringMap.Empty },
        Subsets = [new EndpointSubset
        {
            Addresses = [new EndpointAddress { Ip = address }],
            Ports = [new EndpointsPort { Name = "http", Port = 8080, Protocol = "TCP" }],
        }],
    });

    private void PutServiceWithoutSelector() =>
        _cluster.Put(Samples.Service("web") is var web ? web with { Spec = web.Spec with { Selector = StringMap.Empty } } : web);

    [Fact]
    public void Manual_endpoints_are_mirrored_and_kept_up_to_date()
    {
        PutServiceWithoutSelector();
        PutByHand("192.0.2.7");
        _cluster.Settle();
        var slice = Assert.Single(Slices);
        Assert.Equal(("IPv4", "192.0.2.7", true, 8080),
            (slice.AddressType, slice.Endpoints[0].Addresses[0], slice.Endpoints[0].Conditions.Ready, slice.Ports[0].Port));
        Assert.Equal("endpointslicemirroring-controller.k8s.io", slice.Metadata.Labels.Get("endpointslice.kubernetes.io/managed-by"));

        _cluster.Change<Hive.Objects.Endpoints>("default", "web",
            web => web with { Subsets = [web.Subsets[0] with { Addresses = [new EndpointAddress { Ip = "192.0.2.8" }] }] });
        _cluster.Settle();
        Assert.Equal((slice.Name, "192.0.2.8"), (Assert.Single(Slices).Name, Slices[0].Endpoints[0].Addresses[0]));
        _cluster.Remove<Hive.Objects.Endpoints>("default", "web");
        _cluster.Settle();
        Assert.Empty(Slices);
    }

    [Fact]
    public void Endpoints_with_the_skip_mirror_label_have_no_slice()
    {
        PutServiceWithoutSelector();
        PutByHand("192.0.2.7", StringMap.Of(("endpointslice.kubernetes.io/skip-mirror", "true")));
        _cluster.Settle();
        Assert.Empty(Slices);
    }

    [Fact]
    public void Endpoints_of_a_Service_with_a_selector_are_not_mirrored()
    {
        _cluster.Put(Samples.Service("web"));
        Running("a", "10.42.0.1");
        _cluster.Settle();
        Assert.Equal("endpointslice-controller.k8s.io",
            Assert.Single(Slices).Metadata.Labels.Get("endpointslice.kubernetes.io/managed-by"));
    }
}
