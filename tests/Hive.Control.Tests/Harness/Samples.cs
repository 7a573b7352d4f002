using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Objects as users and drones write them, with defaults.</summary>
internal static class Samples
{
    public static readonly StringMap Web = StringMap.Of(("app", "web"));

    /// <summary>Objects can only be created in a namespace that exists.</summary>
    public static Namespace Namespace(string name) => new()
    {
        Metadata = new ObjectMeta
        {
            Name = name,
            Uid = "uid-of-namespace-" + name,
            Labels = StringMap.Of(("kubernetes.io/metadata.name", name)),
        },
        Spec = new NamespaceSpec { Finalizers = ["kubernetes"] },
        Status = new NamespaceStatus { Phase = "Active" },
    };

    public static Node Node(
        string name, string cpu = "4", string memory = "8Gi", string pods = "110", bool ready = true, string? zone = null) => new()
        {
            Metadata = new ObjectMeta
            {
                Name = name,
                // The node registered long ago. So if it is lost now, it counts as lost at once.
                CreationTimestamp = new Time(1),
                Labels = zone is null
                ? StringMap.Of(("kubernetes.io/hostname", name))
                : StringMap.Of(("kubernetes.io/hostname", name), ("topology.kubernetes.io/zone", zone)),
            },
            Status = new NodeStatus
            {
                Allocatable = OrdinalMap.FromPairs<Quantity>(
            [
                new("cpu", Quantity.Parse(cpu)), new("memory", Quantity.Parse(memory)), new("pods", Quantity.Parse(pods)),
            ]),
                Conditions = [new NodeCondition { Type = "Ready", Status = ready ? "True" : "False", Reason = "Drone" }],
            },
        };

    public static PodSpec Spec(string image = "web:1", string? cpu = null, string? memory = null, params ContainerPort[] ports) => new()
    {
        Containers =
        [
            new Container
            {
                Name = "main",
                Image = image,
                // Characters that JSON writers escape in different ways.
                Args = ["a > b && echo 'é' <+"],
                Ports = ports,
                Resources = new ResourceRequirements
                {
                    Requests = OrdinalMap.FromPairs(new[] { ("cpu", cpu), ("memory", memory) }
                        .Where(request => request.Item2 is not null)
                        .Select(request => new KeyValuePair<string, Quantity>(request.Item1, Quantity.Parse(request.Item2!)))),
                },
            },
        ],
        RestartPolicy = "Always",
        SchedulerName = "default-scheduler",
        TerminationGracePeriodSeconds = 30,
    };

    public static Pod Pod(string name, PodSpec? spec = null, StringMap? labels = null, string node = "") => new()
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default", Labels = labels ?? Web },
        Spec = (spec ?? Spec()) with { NodeName = node },
        Status = new PodStatus { Phase = "Pending" },
    };

    public static PodTemplateSpec Template(string image = "web:1", string? cpu = null) =>
        new() { Metadata = new ObjectMeta { Labels = Web }, Spec = Spec(image, cpu) };

    public static ReplicaSet ReplicaSet(string name, int replicas) => new()
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default", Labels = Web },
        Spec = new ReplicaSetSpec { Replicas = replicas, Selector = new LabelSelector { MatchLabels = Web }, Template = Template() },
    };

    public static Deployment Deployment(
        string name, int replicas, IntOrString? surge = null, IntOrString? unavailable = null, string image = "web:1") => new()
        {
            Metadata = new ObjectMeta { Name = name, Namespace = "default", Labels = Web },
            Spec = new DeploymentSpec
            {
                Replicas = replicas,
                Selector = new LabelSelector { MatchLabels = Web },
                Template = Template(image),
                Strategy = new DeploymentStrategy
                {
                    Type = "RollingUpdate",
                    RollingUpdate = new RollingUpdateDeployment { MaxSurge = surge ?? "25%", MaxUnavailable = unavailable ?? "25%" },
                },
                RevisionHistoryLimit = 10,
                ProgressDeadlineSeconds = 600,
            },
        };

    public static DaemonSet DaemonSet(string name, string image = "agent:1") => Stored(new DaemonSet
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default" },
        Spec = new DaemonSetSpec { Selector = new LabelSelector { MatchLabels = App(name) }, Template = Labelled(name, image) },
    });

    public static StatefulSet StatefulSet(string name, int replicas, string image = "db:1", params PersistentVolumeClaim[] claims) =>
        Stored(new StatefulSet
        {
            Metadata = new ObjectMeta { Name = name, Namespace = "default" },
            Spec = new StatefulSetSpec
            {
                Replicas = replicas,
                ServiceName = name,
                Selector = new LabelSelector { MatchLabels = App(name) },
                Template = Labelled(name, image),
                VolumeClaimTemplates = claims,
            },
        });

    public static Job Job(string name, int completions, int parallelism) => Stored(new Job
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default", Uid = "uid-of-" + name },
        Spec = new JobSpec { Completions = completions, Parallelism = parallelism, Template = Once() },
    });

    public static CronJob CronJob(string name, string schedule, string concurrency = "Allow") => Stored(new CronJob
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default" },
        Spec = new CronJobSpec
        {
            Schedule = schedule,
            ConcurrencyPolicy = concurrency,
            JobTemplate = new JobTemplateSpec { Spec = new JobSpec { Template = Once() } },
        },
    });

    /// <summary>
    /// The object as the API server stores it, with defaults and the fields that depend on its
    /// identity.
    /// </summary>
    public static T Stored<T>(T value) where T : HiveObject
    {
        var kind = KindCatalog.BuiltIn.Of<T>();
        return (T)kind.WithIdentity(kind.WithDefaults(value));
    }

    private static StringMap App(string name) => StringMap.Of(("app", name));

    private static PodTemplateSpec Labelled(string name, string image) => new()
    {
        Metadata = new ObjectMeta { Labels = App(name) },
        Spec = Spec(image),
    };

    private static PodTemplateSpec Once() => new() { Spec = Spec("work:1") with { RestartPolicy = "Never" } };

    public static Service Service(string name, params ServicePort[] ports) => new()
    {
        Metadata = new ObjectMeta { Name = name, Namespace = "default" },
        Spec = new ServiceSpec
        {
            Selector = Web,
            Type = "ClusterIP",
            ClusterIP = "10.43.0.9",
            Ports = ports.Length > 0 ? ports : [new ServicePort { Name = "http", Protocol = "TCP", Port = 80, TargetPort = 8080 }],
        },
    };

    public static Pod Started(Pod pod, Time now, string address, bool ready = true) => pod with
    {
        Status = pod.Status with
        {
            Phase = "Running",
            PodIP = address,
            Conditions = PodConditions.With(pod, new PodCondition
            {
                Type = "Ready",
                Status = ready ? "True" : "False",
                LastTransitionTime = now,
            }),
        },
    };
}

/// <summary>Drones that start and stop pods at once.</summary>
internal sealed class Drones(Cluster cluster)
{
    private int _addresses;

    /// <summary>The maximum number of pods that start and that stop at one time.</summary>
    public int Pace { get; set; } = int.MaxValue;

    /// <summary>Registers nodes with active sessions.</summary>
    public void Join(params ReadOnlySpan<Node> nodes)
    {
        foreach (var node in nodes)
        {
            cluster.Put(node);
            Return(node.Name);
        }
    }

    /// <summary>Opens a session for a registered node.</summary>
    public void Return(string node) =>
        cluster.PutRaw(HiveKeys.Session(node),
            $$"""{"nodeUid":"{{cluster.Get<Node>("", node).Metadata.Uid}}","bootId":"b","lease":"1"}""");

    public void Lose(string node) => cluster.DeleteRaw(HiveKeys.Session(node));

    public void Work()
    {
        int started = 0, stopped = 0;
        foreach (var pod in cluster.All<Pod>())
        {
            if (pod.Spec.NodeName.Length == 0 || cluster.View.Find(new ObjectKey(Resources.Sessions, "", pod.Spec.NodeName)) is null)
            {
                continue;
            }
            if (pod.Metadata.DeletionTimestamp is not null)
            {
                if (stopped++ < Pace) cluster.Remove<Pod>(pod.Namespace, pod.Name);
            }
            else if (PodRules.Condition(pod, PodConditionType.Ready)?.Reason == "NodeNotReady")
            {
                cluster.Put(Samples.Started(pod, cluster.Now.Wall.ToTime(), pod.Status.PodIP));
            }
            else if (pod.Status.Phase == "Pending" && started++ < Pace)
            {
                int number = ++_addresses;
                cluster.Put(Samples.Started(pod, cluster.Now.Wall.ToTime(), $"10.42.{number / 250}.{number % 250 + 1}"));
            }
        }
    }
}
