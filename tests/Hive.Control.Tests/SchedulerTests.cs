using Hive.Control.Scheduling;
using Hive.Objects;

namespace Hive.Control.Tests;

public sealed class SchedulerTests
{
    private readonly Cluster _cluster = Cluster.Leading(new SchedulerController(ControlLimits.Default));

    private string NodeOf(string pod) => _cluster.Get<Pod>("default", pod).Spec.NodeName;

    private PodCondition Scheduled(string pod) => PodRules.Condition(_cluster.Get<Pod>("default", pod), "PodScheduled")!;

    [Fact]
    public void Unschedulable_pod_reports_the_reason_and_starts_as_soon_as_it_fits()
    {
        _cluster.Put(Samples.Node("small", cpu: "1"));
        var tainted = Samples.Node("tainted");
        _cluster.Put(tainted with { Spec = new NodeSpec { Taints = [new Taint { Key = "gpu", Value = "yes", Effect = "NoSchedule" }] } });
        var other = Samples.Node("other");
        _cluster.Put(other with { Spec = new NodeSpec { Taints = [new Taint { Key = "gpu", Value = "yes", Effect = "NoSchedule" }] } });
        _cluster.Put(Samples.Pod("big", Samples.Spec(cpu: "2")));
        _cluster.Settle();

        var condition = Scheduled("big");
        Assert.Equal(("False", "Unschedulable"), (condition.Status, condition.Reason));
        Assert.Equal("0/3 nodes are available: 1 Insufficient cpu, 2 node(s) had untolerated taint {gpu: yes}.", condition.Message);
        var told = Assert.Single(_cluster.All<Event>());
        Assert.Equal(("FailedScheduling", "Warning", condition.Message), (told.Reason, told.Type, told.Message));

        _cluster.Put(Samples.Node("large"));
        _cluster.Settle();
        Assert.Equal("large", NodeOf("big"));
        Assert.Equal("True", Scheduled("big").Status);
    }

    [Fact]
    public void Resize_lets_waiting_and_new_pods_onto_the_node_at_once()
    {
        _cluster.Put(Samples.Node("n1", cpu: "3"));
        _cluster.Put(Samples.Pod("resized", Samples.Spec(cpu: "3")));
        _cluster.Settle();
        _cluster.Put(Samples.Pod("waiting", Samples.Spec(cpu: "1")));
        _cluster.Settle();
        Pod pod = _cluster.Get<Pod>("default", "resized");

        _cluster.Resize(pod with { Spec = pod.Spec with { Containers = Samples.Spec(cpu: "1").Containers } });
        _cluster.Put(Samples.Pod("new", Samples.Spec(cpu: "1")));
        _cluster.Settle();

        Assert.Equal(("n1", "n1"), (NodeOf("waiting"), NodeOf("new")));
    }

    [Fact]
    public void Pod_with_its_own_resources_waits_for_the_upgrade_of_a_drone()
    {
        static Node With(Node node, string version) =>
            node with { Status = node.Status with { NodeInfo = new() { KubeletVersion = version } } };
        _cluster.Put(With(Samples.Node("n1"), "v1.33.0+hive0.2.0"));
        _cluster.Put(Samples.Pod("p", Samples.Spec() with { Resources = new() { Requests = [new("cpu", Quantity.FromValue(1))] } }));
        _cluster.Settle();
        Assert.Contains("need an upgrade", Scheduled("p").Message, StringComparison.Ordinal);

        _cluster.Change<Node>("", "n1", node => With(node, HiveRelease.Current.NodeVersion));
        _cluster.Settle();

        Assert.Equal("n1", NodeOf("p"));
    }

    [Fact]
    public void Pod_that_claims_a_device_is_told_that_none_is_allocated()
    {
        _cluster.Put(Samples.Node("n1"));
        _cluster.Put(Samples.Pod("p", Samples.Spec() with { ResourceClaims = [new() { Name = "a", ResourceClaimName = "a" }] }));
        _cluster.Settle();

        Assert.Equal(("", $"0/1 nodes are available: {PodDeviceClaims.NotAllocated}."), (NodeOf("p"), Scheduled("p").Message));
    }

    [Fact]
    public void Identical_pods_are_not_evaluated_again_until_a_node_changes()
    {
        _cluster.Put(Samples.Node("n1", cpu: "1"));
        for (int i = 0; i < 3; i++) _cluster.Put(Samples.Pod($"p{i}", Samples.Spec(cpu: "1")));
        _cluster.Settle();
        Assert.Equal(["", "", "n1"], new[] { NodeOf("p0"), NodeOf("p1"), NodeOf("p2") }.Order(StringComparer.Ordinal));
        Assert.All(_cluster.All<Pod>().Where(pod => pod.Spec.NodeName.Length == 0),
            pod => Assert.Equal("0/1 nodes are available: 1 Insufficient cpu.", Scheduled(pod.Name).Message));
    }

    [Fact]
    public void Resources_of_a_finished_pod_are_reused_at_once()
    {
        _cluster.Put(Samples.Node("n1", cpu: "1"));
        _cluster.Put(Samples.Pod("first", Samples.Spec(cpu: "1")));
        _cluster.Settle();
        _cluster.Put(Samples.Pod("second", Samples.Spec(cpu: "1")));
        _cluster.Settle();
        Assert.Equal("", NodeOf("second"));
        // Deletion was requested, but the pod still runs.
        _cluster.Change<Pod>("default", "first", pod => pod with { Metadata = pod.Metadata with { DeletionTimestamp = new Time(1) } });
        _cluster.Settle();
        Assert.Equal("", NodeOf("second"));
        _cluster.Remove<Pod>("default", "first");
        _cluster.Settle();
        Assert.Equal("n1", NodeOf("second"));
    }

    [Fact]
    public void Binding_fails_if_the_node_changed_after_the_decision()
    {
        _cluster.Put(Samples.Node("n1"));
        _cluster.Put(Samples.Pod("p"));
        var batch = Assert.Single(_cluster.Node.TakeReady().Propose);
        // The node is cordoned between the decision and the commit. The version of the pod alone would not show this.
        _cluster.Change<Hive.Objects.Node>("", "n1", node => node with { Spec = node.Spec with { Unschedulable = true } });
        var result = _cluster.Decide(batch);
        Assert.Equal([Hive.Store.DecisionOutcome.Conflict], result.Outcomes.AsEnumerable());
        _cluster.Settle();
        Assert.Equal("", NodeOf("p"));
        Assert.Contains("1 node(s) were unschedulable", Scheduled("p").Message);
    }

    [Fact]
    public void Binding_succeeds_if_only_the_status_of_the_node_changed()
    {
        _cluster.Put(Samples.Node("n1"));
        _cluster.Put(Samples.Pod("p"));
        var batch = Assert.Single(_cluster.Node.TakeReady().Propose);
        var node = _cluster.Get<Hive.Objects.Node>("", "n1");
        _cluster.PutRaw("/registry/minions/n1",
            System.Text.Encoding.UTF8.GetString(HiveJson.Write(node with
            {
                Status = node.Status with { NodeInfo = new NodeSystemInfo { BootID = "heartbeat" } },
            })));
        Assert.Equal([Hive.Store.DecisionOutcome.Committed], _cluster.Decide(batch).Outcomes.AsEnumerable());
    }

    [Fact]
    public void Node_selector_affinity_and_taints_are_kept()
    {
        var ssd = Samples.Node("ssd");
        _cluster.Put(ssd with { Metadata = ssd.Metadata with { Labels = ssd.Metadata.Labels.With("disk", "ssd").With("cores", "8") } });
        _cluster.Put(Samples.Node("plain"));
        var guarded = Samples.Node("guarded");
        _cluster.Put(guarded with
        {
            Spec = new NodeSpec { Taints = [new Taint { Key = "k", Value = "v", Effect = "NoSchedule" }] },
            Metadata = guarded.Metadata with { Labels = guarded.Metadata.Labels.With("only", "me") },
        });
        _cluster.Put(Samples.Pod("a", Samples.Spec() with { NodeSelector = StringMap.Of(("disk", "ssd")) }));
        _cluster.Put(Samples.Pod("b", Samples.Spec() with
        {
            Affinity = Required(new NodeSelectorRequirement { Key = "cores", Operator = "Gt", Values = ["4"] }),
        }));
        _cluster.Put(Samples.Pod("c", Samples.Spec() with
        {
            Affinity = Required(new NodeSelectorRequirement { Key = "disk", Operator = "DoesNotExist" }),
        }));
        _cluster.Put(Samples.Pod("d", Samples.Spec() with
        {
            NodeSelector = StringMap.Of(("only", "me")),
            Tolerations = [new Toleration { Key = "k", Operator = "Equal", Value = "v", Effect = "NoSchedule" }],
        }));
        _cluster.Put(Samples.Pod("e", Samples.Spec() with { NodeSelector = StringMap.Of(("only", "me")) }));
        _cluster.Settle();
        Assert.Equal(("ssd", "ssd", "plain", "guarded", ""), (NodeOf("a"), NodeOf("b"), NodeOf("c"), NodeOf("d"), NodeOf("e")));
    }

    [Fact]
    public void Host_port_is_used_only_once_on_a_node()
    {
        _cluster.Put(Samples.Node("n1"));
        _cluster.Put(Samples.Node("n2"));
        var port = new ContainerPort { Port = 80, HostPort = 8080, Protocol = "TCP" };
        foreach (string name in (string[])["a", "b", "c"]) _cluster.Put(Samples.Pod(name, Samples.Spec(ports: port)));
        _cluster.Settle();
        Assert.Equal(["", "n1", "n2"], new[] { NodeOf("a"), NodeOf("b"), NodeOf("c") }.Order(StringComparer.Ordinal));
        Assert.Contains(_cluster.All<Pod>(), pod =>
            PodRules.Condition(pod, "PodScheduled")!.Message.Contains("2 node(s) didn't have free ports for the requested pod ports",
                StringComparison.Ordinal));
    }

    [Fact]
    public void Topology_spread_and_anti_affinity_are_kept()
    {
        foreach (string name in (string[])["a1", "a2", "b1"]) _cluster.Put(Samples.Node(name, zone: name[..1]));
        var selector = new LabelSelector { MatchLabels = Samples.Web };
        var spread = Samples.Spec() with
        {
            TopologySpreadConstraints = [new TopologySpreadConstraint
            {
                MaxSkew = 1,
                TopologyKey = "topology.kubernetes.io/zone",
                WhenUnsatisfiable = "DoNotSchedule",
                LabelSelector = selector,
            }],
        };
        for (int i = 0; i < 6; i++) _cluster.Put(Samples.Pod($"s{i}", spread));
        _cluster.Settle();
        Assert.Equal(3, _cluster.All<Pod>().Count(pod => pod.Spec.NodeName == "b1"));

        var alone = new LabelSelector { MatchLabels = StringMap.Of(("app", "alone")) };
        var apart = Samples.Spec() with
        {
            Affinity = new Affinity
            {
                PodAntiAffinity = new PodAntiAffinity
                {
                    RequiredDuringSchedulingIgnoredDuringExecution = [new PodAffinityTerm
                    {
                        TopologyKey = "kubernetes.io/hostname",
                        LabelSelector = alone,
                    }],
                },
            },
        };
        for (int i = 0; i < 4; i++) _cluster.Put(Samples.Pod($"x{i}", apart, StringMap.Of(("app", "alone"))));
        _cluster.Settle();
        var nodes = _cluster.All<Pod>().Where(pod => pod.Name[0] == 'x').Select(pod => pod.Spec.NodeName).Order(StringComparer.Ordinal);
        Assert.Equal(["", "a1", "a2", "b1"], nodes);
    }

    [Fact]
    public void Pods_of_one_owner_are_spread_over_nodes_and_zones()
    {
        foreach (string name in (string[])["a1", "a2", "b1", "b2"]) _cluster.Put(Samples.Node(name, zone: name[..1]));
        var owner = new OwnerReference { ApiVersion = "apps/v1", Kind = "ReplicaSet", Name = "r", Uid = "r", Controller = true };
        for (int i = 0; i < 8; i++)
        {
            var pod = Samples.Pod($"p{i}");
            _cluster.Put(pod with { Metadata = pod.Metadata with { OwnerReferences = [owner] } });
        }
        _cluster.Settle();
        Assert.All(_cluster.All<Pod>().CountBy(pod => pod.Spec.NodeName), count => Assert.Equal(2, count.Value));
    }

    [Fact]
    public void Pods_of_higher_priority_are_placed_first()
    {
        _cluster.Put(Samples.Pod("common", Samples.Spec(cpu: "1")));
        _cluster.Put(Samples.Pod("important", Samples.Spec(cpu: "1") with { Priority = 1000 }));
        _cluster.Put(Samples.Node("n1", cpu: "1"));
        _cluster.Settle();
        Assert.Equal(("n1", ""), (NodeOf("important"), NodeOf("common")));
    }

    [Fact]
    public void Gated_pod_waits_for_its_gates()
    {
        _cluster.Put(Samples.Node("n1"));
        _cluster.Put(Samples.Pod("p", Samples.Spec() with { SchedulingGates = [new PodSchedulingGate { Name = "mine" }] }));
        _cluster.Settle();
        Assert.Equal(("", "SchedulingGated"), (NodeOf("p"), Scheduled("p").Reason));
        _cluster.Change<Pod>("default", "p", pod => pod with { Spec = pod.Spec with { SchedulingGates = [] } });
        _cluster.Settle();
        Assert.Equal("n1", NodeOf("p"));
    }

    /// <summary>
    /// Pods and nodes are added and removed at random, and batches conflict. No node may be
    /// overcommitted, and no pod that fits may wait.
    /// </summary>
    [Fact]
    public void Nodes_are_never_overcommitted_and_no_waiting_pod_has_a_feasible_node()
    {
        for (int seed = 0; seed < 8; seed++)
        {
            var random = new Random(seed);
            var cluster = Cluster.Leading(new SchedulerController(ControlLimits.Default));
            cluster.AtEveryRevision = view => NeverOverCommitted(view, seed);
            for (int step = 0; step < 80; step++)
            {
                Disturb(cluster, random, step);
                if (random.Next(4) == 0) InterruptedTurn(cluster, random);
                if (random.Next(3) > 0) continue;
                cluster.Settle();
                NothingThatFitsWaits(cluster, seed);
            }
        }
    }

    /// <summary>
    /// The same objects were added in different orders, so they have different row numbers. The
    /// decisions must be the same.
    /// </summary>
    [Fact]
    public void Placement_does_not_depend_on_the_order_in_which_nodes_were_added()
    {
        var names = Enumerable.Range(0, 12).Select(i => $"n{i:00}").ToArray();
        string[] Place(int seed)
        {
            var cluster = Cluster.Leading(new SchedulerController(ControlLimits.Default));
            var random = new Random(seed);
            var uids = names.ToDictionary(name => name, name => "uid-of-" + name);
            foreach (string name in names.OrderBy(_ => random.Next()))
            {
                var passing = Samples.Node("passing" + random.Next(3));
                cluster.Put(passing);
                var node = Samples.Node(name);
                cluster.Put(node with { Metadata = node.Metadata with { Uid = uids[name] } });
                cluster.Remove<Hive.Objects.Node>("", passing.Name);
            }
            for (int i = 0; i < 40; i++)
            {
                var pod = Samples.Pod($"p{i:00}", Samples.Spec(cpu: "100m"));
                cluster.Put(pod with { Metadata = pod.Metadata with { Uid = $"pod-{i}" } });
            }
            cluster.Settle();
            return [.. cluster.All<Pod>().Select(pod => pod.Spec.NodeName)];
        }
        Assert.Equal(Place(1), Place(2));
        Assert.Equal(12, Place(3).Distinct().Count());
    }

    /// <summary>Pods share their shape only if nothing differs that the scheduler reads.</summary>
    [Fact]
    public void Pods_share_a_shape_unless_they_differ_in_something_that_affects_placement()
    {
        var shapes = new ParkedPods();
        LabelSelector Selecting(string app) => new() { MatchLabels = StringMap.Of(("app", app)) };
        Pod Make(Func<PodSpec, PodSpec>? change = null) =>
            Samples.Pod("p", (change ?? (spec => spec))(Samples.Spec(cpu: "100m", ports: new ContainerPort { Port = 80 })));
        Container With(PodSpec spec, Func<Container, Container> change) => change(spec.Containers[0]);
        Affinity Apart(string app) => new()
        {
            PodAntiAffinity = new PodAntiAffinity
            {
                RequiredDuringSchedulingIgnoredDuringExecution = [new PodAffinityTerm { TopologyKey = "zone", LabelSelector = Selecting(app) }],
            },
        };
        Func<Pod>[] different =
        [
            () => Make(),
            () => Make() with { Metadata = new ObjectMeta { Name = "p", Namespace = "other", Labels = Samples.Web } },
            () => Make() with { Metadata = new ObjectMeta { Name = "p", Namespace = "default", Labels = StringMap.Of(("app", "x")) } },
            () => Make() is var pod ? pod with
            {
                Metadata = pod.Metadata with { OwnerReferences = [new OwnerReference { Uid = "r", Controller = true }] },
            } : pod,
            () => Make(spec => spec with { Priority = 5 }),
            () => Make(spec => spec with { HostNetwork = true }),
            () => Make(spec => spec with { NodeSelector = StringMap.Of(("disk", "fast")) }),
            () => Make(spec => spec with { Overhead = OrdinalMap.FromPairs<Quantity>([new("cpu", Quantity.FromMilli(10))]) }),
            () => Make(spec => spec with { Containers = [.. spec.Containers, .. spec.Containers] }),
            () => Make(spec => spec with { InitContainers = spec.Containers }),
            () => Make(spec => spec with { InitContainers = [With(spec, one => one with { RestartPolicy = "Always" })] }),
            () => Make(spec => spec with
            {
                Containers = [With(spec, one => one with { Ports = [new ContainerPort { Port = 80, HostPort = 80 }] })],
            }),
            () => Make(spec => spec with
            {
                Containers = [With(spec, one => one with { Resources = Samples.Spec(cpu: "200m").Containers[0].Resources })],
            }),
            () => Make(spec => spec with { Tolerations = [new Toleration { Key = "a", Operator = "Exists" }] }),
            () => Make(spec => spec with { Tolerations = [new Toleration { Key = "b", Operator = "Exists" }] }),
            () => Make(spec => spec with { Affinity = Apart("x") }),
            () => Make(spec => spec with { Affinity = Apart("y") }),
            () => Make(spec => spec with { TopologySpreadConstraints = [new TopologySpreadConstraint { LabelSelector = Selecting("x") }] }),
            () => Make(spec => spec with { TopologySpreadConstraints = [new TopologySpreadConstraint { LabelSelector = Selecting("y") }] }),
        ];
        var first = different.Select(make => shapes.ShapeOf(make())).ToList();
        Assert.Equal(different.Length, first.Distinct().Count());
        Assert.Equal(first, different.Select(make => shapes.ShapeOf(make())));
    }

    /// <summary>The incremental scan and the full scan must choose the same node after any changes.</summary>
    [Fact]
    public void Incremental_scan_chooses_the_same_node_as_a_full_scan()
    {
        var random = new Random(3);
        var columns = new NodeColumns();
        var owner = new OwnerReference { Kind = "ReplicaSet", Name = "r", Uid = "r", Controller = true };
        var shapes = Enumerable.Range(0, 4).Select(i => Samples.Pod("s", Samples.Spec(cpu: $"{i * 300}m")) is var pod && i % 2 == 0
            ? PodShape.Of(pod with { Metadata = pod.Metadata with { OwnerReferences = [owner] } }) : PodShape.Of(pod)).ToArray();
        var selector = new LabelSelector { MatchLabels = Samples.Web };
        var apart = new PodAntiAffinity
        {
            RequiredDuringSchedulingIgnoredDuringExecution = [new PodAffinityTerm
            {
                TopologyKey = "kubernetes.io/hostname",
                LabelSelector = selector,
            }],
        };
        var near = new PodAffinity
        {
            RequiredDuringSchedulingIgnoredDuringExecution = [new PodAffinityTerm
            {
                TopologyKey = "topology.kubernetes.io/zone",
                LabelSelector = selector,
            }],
        };
        TopologySpreadConstraint Spread(string when) => new()
        {
            MaxSkew = 2,
            TopologyKey = "topology.kubernetes.io/zone",
            WhenUnsatisfiable = when,
            LabelSelector = selector,
        };
        shapes[1] = PodShape.Of(Samples.Pod("s", Samples.Spec() with
        {
            Affinity = new Affinity { PodAntiAffinity = apart },
            TopologySpreadConstraints = [Spread("DoNotSchedule")],
        }));
        shapes[2] = PodShape.Of(Samples.Pod("s", Samples.Spec() with
        {
            Affinity = new Affinity { PodAffinity = near },
            TopologySpreadConstraints = [Spread("ScheduleAnyway")],
        }));
        WeightedPodAffinityTerm[] Preferred(int weight, IReadOnlyList<PodAffinityTerm> terms) =>
            [new() { Weight = weight, PodAffinityTerm = terms[0] }];
        shapes[3] = PodShape.Of(Samples.Pod("s", Samples.Spec(cpu: "100m") with
        {
            Affinity = new Affinity
            {
                PodAffinity = new()
                {
                    PreferredDuringSchedulingIgnoredDuringExecution =
                    Preferred(7, near.RequiredDuringSchedulingIgnoredDuringExecution)
                },
                PodAntiAffinity = new()
                {
                    PreferredDuringSchedulingIgnoredDuringExecution =
                    Preferred(9, apart.RequiredDuringSchedulingIgnoredDuringExecution)
                },
            },
        }));
        var scans = shapes.Select(shape => new ShapeScan(columns, shape)).ToArray();
        var counts = new TopologyCounts();
        for (int step = 0; step < 4_000; step++)
        {
            string name = "n" + random.Next(30);
            switch (random.Next(5))
            {
                case 0:
                    var node = Samples.Node(name, cpu: $"{random.Next(1, 5)}", zone: random.Next(4) == 0 ? null : "z" + random.Next(3));
                    columns.Upsert(new Stored<Hive.Objects.Node>(new ObjectKey(Resources.Nodes, "", name), new Revision(1),
                        new Revision(1), node), new Revision(random.Next(step + 20)));
                    break;
                case 1 when random.Next(6) == 0:
                    columns.Remove(name);
                    break;
                case 2:
                    columns.Unplace(new ObjectKey(Resources.Pods, "default", "p" + random.Next(60)));
                    break;
                default:
                    columns.Place(new PlacedPod(new ObjectKey(Resources.Pods, "default", "p" + random.Next(60)), name,
                        shapes[random.Next(4)], false));
                    break;
            }
            int which = random.Next(4);
            string uid = $"uid-{random.Next()}";
            var others = PodTopology.Of(columns, shapes[which]);
            Assert.Equal(Placement.Best(columns, uid, shapes[which], others, new Revision(step)), scans[which]
                .Best(uid, new Revision(step), counts.Of(columns, shapes[which])));
        }
    }

    private static void Disturb(Cluster cluster, Random random, int step)
    {
        switch (random.Next(7))
        {
            case 0:
                cluster.Put(Samples.Node("n" + random.Next(4), cpu: $"{random.Next(1, 4)}", pods: $"{random.Next(2, 6)}"));
                break;
            case 1 when cluster.All<Hive.Objects.Node>() is { Count: > 0 } nodes && !cluster.All<Pod>()
                .Any(pod => pod.Spec.NodeName == nodes[0].Name):
                cluster.Remove<Hive.Objects.Node>("", nodes[0].Name);
                break;
            case 2 when cluster.All<Pod>() is { Count: > 0 } pods:
                cluster.Remove<Pod>("default", pods[random.Next(pods.Count)].Name);
                break;
            case 3 when cluster.All<Hive.Objects.Node>() is { Count: > 0 } nodes:
                var cordoned = nodes[random.Next(nodes.Count)];
                cluster.Put(cordoned with { Spec = cordoned.Spec with { Unschedulable = !cordoned.Spec.Unschedulable } });
                break;
            default:
                cluster.Put(Samples.Pod($"p{step}", Samples.Spec(cpu: $"{random.Next(1, 8) * 250}m")));
                break;
        }
    }

    /// <summary>
    /// Something changes between the decision and the commit, so some bindings of the batch
    /// conflict.
    /// </summary>
    private static void InterruptedTurn(Cluster cluster, Random random)
    {
        foreach (var batch in cluster.Node.TakeReady().Propose)
        {
            Disturb(cluster, random, 1000 + random.Next(1000));
            cluster.Decide(batch);
        }
    }

    /// <summary>
    /// The capacity of a node can be reduced below the use of its pods, but no revision may bind a
    /// pod to a node without enough resources.
    /// </summary>
    private static void NeverOverCommitted(IView view, int seed)
    {
        foreach (var pod in view.All<Pod>())
        {
            if (pod.ModifiedAt != view.At || pod.CreatedAt == view.At || pod.Value.Spec.NodeName.Length == 0) continue;
            var node = view.Find<Hive.Objects.Node>("", pod.Value.Spec.NodeName);
            Assert.True(node is not null, $"seed {seed}: {pod.Key} was bound to a node that is gone at {view.At}");
            var bound = view.PodsOn(node.Key.Name).Where(other => PodRules.HoldsResources(other.Value)).ToList();
            Assert.False(node.Value.Spec.Unschedulable, $"seed {seed}: {pod.Key} was bound to a cordoned node at {view.At}");
            Assert.True(bound.Sum(other => PodShape.Of(other.Value).MilliCpu) <= node.Value.Status.Allocatable["cpu"].MilliValue,
                $"seed {seed}: too much on {node.Key.Name} at {view.At}");
            Assert.True(bound.Count <= node.Value.Status.Allocatable["pods"].Value,
                $"seed {seed}: too many on {node.Key.Name} at {view.At}");
        }
    }

    private static void NothingThatFitsWaits(Cluster cluster, int seed)
    {
        var columns = new NodeColumns();
        foreach (var node in cluster.View.All<Hive.Objects.Node>()) columns.Upsert(node, Revision.Zero);
        foreach (var pod in cluster.View.All<Pod>())
        {
            if (PodRules.HoldsResources(pod.Value))
            {
                columns.Place(new PlacedPod(pod.Key, pod.Value.Spec.NodeName, PodShape.Of(pod.Value), false));
            }
        }
        foreach (var pod in cluster.View.All<Pod>().Where(pod => pod.Value.Spec.NodeName.Length == 0))
        {
            int slot = Placement.Best(columns, pod.Uid, PodShape.Of(pod.Value), null, cluster.Node.Model.At);
            Assert.True(slot < 0, $"seed {seed}: {pod.Key} waits although it fits on {(slot < 0 ? "" : columns.At(slot)!.Name)}");
        }
    }

    private static Affinity Required(NodeSelectorRequirement requirement) => new()
    {
        NodeAffinity = new NodeAffinity
        {
            RequiredDuringSchedulingIgnoredDuringExecution = new NodeSelector
            {
                NodeSelectorTerms = [new NodeSelectorTerm { MatchExpressions = [requirement] }],
            },
        },
    };
}
