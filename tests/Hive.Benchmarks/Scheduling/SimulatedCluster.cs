using System.Globalization;
using Hive.Objects;

namespace Hive.Benchmarks.Scheduling;

/// <summary>
/// Nodes and pods like in a large cluster: pods of deployments with labels, probes and defaults.
/// </summary>
internal static class SimulatedCluster
{
    public const int PodsOfOneOwner = 500;
    private const string Zone = "topology.kubernetes.io/zone", Host = "kubernetes.io/hostname";

    /// <summary>A node with 32 processors. Every tenth node has a taint that some pods tolerate.</summary>
    public static Node Node(int i)
    {
        string name = Name("node", i);
        return new Node
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                Uid = name,
                CreationTimestamp = new Time(1),
                Labels = StringMap.Of((Host, name), (Zone, Name("zone", i % 3)), ("kubernetes.io/os", "linux")),
            },
            Spec = new NodeSpec
            {
                Taints = i % 10 == 0 ? [new Taint { Key = "dedicated", Value = "batch", Effect = TaintEffect.NoSchedule }] : [],
            },
            Status = new NodeStatus
            {
                Allocatable = OrdinalMap.FromPairs<Quantity>(
                    [new("cpu", Quantity.FromValue(32)), new("memory", Quantity.FromBytes(128L << 30)),
                        new("pods", Quantity.FromValue(110))]),
                Conditions = [new NodeCondition { Type = "Ready", Status = ConditionStatus.True }],
            },
        };
    }

    public static Pod Plain(int i)
    {
        int owner = i / PodsOfOneOwner;
        Pod pod = Of(i, owner);
        return owner % 10 > 0 ? pod : pod with
        {
            Spec = pod.Spec
                with
            {
                Tolerations = [
                    new Toleration { Key = "dedicated", Operator = "Equal", Value = "batch", Effect = TaintEffect.NoSchedule }]
            },
        };
    }

    /// <summary>
    /// At most one pod of an owner on each node, and its pods evenly distributed over the zones.
    /// </summary>
    public static Pod Spread(int i)
    {
        int owner = i / PodsOfOneOwner;
        Pod pod = Of(i, owner);
        var selector = new LabelSelector { MatchLabels = pod.Metadata.Labels };
        return pod with
        {
            Spec = pod.Spec with
            {
                Affinity = new Affinity
                {
                    PodAntiAffinity = new PodAntiAffinity
                    {
                        RequiredDuringSchedulingIgnoredDuringExecution = [new PodAffinityTerm
                        {
                            TopologyKey = Host,
                            LabelSelector = selector,
                        }],
                    },
                },
                TopologySpreadConstraints = [new TopologySpreadConstraint
                {
                    MaxSkew = 1,
                    TopologyKey = Zone,
                    WhenUnsatisfiable = UnsatisfiableConstraintAction.DoNotSchedule,
                    LabelSelector = selector,
                }],
            },
        };
    }

    /// <summary>The controller of some pods, which has as many as it wants.</summary>
    public static ReplicaSet OwnerOf(int owner, int pods)
    {
        Pod pod = Of(owner * PodsOfOneOwner, owner);
        return new ReplicaSet
        {
            Metadata = new ObjectMeta
            {
                Name = Name("app", owner),
                Namespace = "default",
                Uid = Name("owner", owner),
                Generation = 1,
                CreationTimestamp = new Time(1),
            },
            Spec = new ReplicaSetSpec
            {
                Replicas = pods,
                Selector = new LabelSelector { MatchLabels = pod.Metadata.Labels },
                Template = new PodTemplateSpec { Metadata = new ObjectMeta { Labels = pod.Metadata.Labels }, Spec = pod.Spec },
            },
            Status = new ReplicaSetStatus
            {
                Replicas = pods,
                ReadyReplicas = pods,
                AvailableReplicas = pods,
                FullyLabeledReplicas = pods,
                ObservedGeneration = 1,
            },
        };
    }

    /// <summary>A pod that runs on a node and is ready.</summary>
    public static Pod Running(int i, int node, int? owner = null)
    {
        Pod pod = Of(i, owner ?? i / PodsOfOneOwner);
        string address = string.Create(CultureInfo.InvariantCulture, $"10.{64 + i / 65_536}.{i / 256 % 256}.{i % 256}");
        return pod with
        {
            Spec = pod.Spec with { NodeName = Name("node", node) },
            Status = new PodStatus
            {
                Phase = PodPhase.Running,
                PodIP = address,
                StartTime = new Time(2),
                Conditions = [new PodCondition
                {
                    Type = PodConditionType.Ready,
                    Status = ConditionStatus.True,
                    LastTransitionTime = new Time(3),
                }, new PodCondition
                {
                    Type = PodConditionType.PodScheduled,
                    Status = ConditionStatus.True,
                    LastTransitionTime = new Time(2),
                }],
                ContainerStatuses = [new ContainerStatus
                {
                    Name = "main",
                    Ready = true,
                    Started = true,
                    Image = "example.org/team/app:1.2.3",
                    ContainerID = Name("process://container", i),
                    State = new ContainerState { Running = new ContainerStateRunning { StartedAt = new Time(2) } },
                }],
            },
        };
    }

    private static Pod Of(int i, int owner) => new()
    {
        Metadata = new ObjectMeta
        {
            Name = Name($"app-{owner}", i),
            Namespace = "default",
            Uid = Name("uid", i),
            CreationTimestamp = new Time(1),
            Labels = StringMap.Of(("app", Name("app", owner)), ("pod-template-hash", "5d8c6b7f")),
            OwnerReferences = [new OwnerReference
            {
                ApiVersion = "apps/v1",
                Kind = "ReplicaSet",
                Name = Name("app", owner),
                Uid = Name("owner", owner),
                Controller = true,
                BlockOwnerDeletion = true,
            }],
        },
        Spec = new PodSpec
        {
            Containers =
            [
                new Container
                {
                    Name = "main",
                    Image = "example.org/team/app:1.2.3",
                    Ports = [new ContainerPort { Name = "http", Port = 8080, Protocol = Protocol.TCP }],
                    Env = [new EnvVar { Name = "MODE", Value = "production" }, new EnvVar { Name = "LOG_LEVEL", Value = "info" }],
                    Resources = new ResourceRequirements
                    {
                        Requests = OrdinalMap.FromPairs<Quantity>(
                            [new("cpu", Quantity.FromMilli(100 + owner % 5 * 100)), new("memory", Quantity.FromBytes(256L << 20))]),
                    },
                },
            ],
            RestartPolicy = "Always",
            SchedulerName = "default-scheduler",
            ServiceAccountName = "default",
            TerminationGracePeriodSeconds = 30,
        },
        Status = new PodStatus { Phase = PodPhase.Pending },
    };

    private static string Name(string kind, int i) => string.Create(CultureInfo.InvariantCulture, $"{kind}-{i}");
}
