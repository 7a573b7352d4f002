using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Benchmarks.Scale;
using Hive.Benchmarks.Scheduling;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.TestKit;

namespace Hive.Benchmarks.Why;

/// <summary>The time of the command <c>hive why</c> in a large cluster, from its start to its end.</summary>
internal static class WhyRun
{
    public const string Usage =
        """
        usage: Hive.Benchmarks why [--hive PROGRAM] [--pods N] [--rounds N]
                 `hive why` for three queens with 10,000 pods on simulated drones: all healthy, and with a tenth of them crashing
        """;

    private const int PodsOfOneNode = 100, PodsOfOneApplication = 20, DronesTogether = 32;

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--pods", "--rounds") is not { } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        int pods = options.Number("--pods", 10_000), rounds = options.Number("--rounds", 10);
        int nodes = (pods + PodsOfOneNode - 1) / PodsOfOneNode;
        await using TestCluster cluster = await TestCluster.CreateAsync(options.Hive, [], queens: 3, drones: 0);
        await cluster.StartAllAsync();
        await ScaleRun.LoadAsync(cluster, Enumerable.Range(0, nodes).Select(NodeOf), cancellation);
        await using SimulatedDrones drones = await SimulatedDrones.StartAsync(
            cluster.Pki, [.. cluster.Queens.Select(cluster.Api)], nodes, DronesTogether, cancellation);
        Pod[] all = [.. Enumerable.Range(0, pods).Select(i => PodOf(i, nodes))];
        Pod[][] applications = [.. all.Chunk(PodsOfOneApplication)];
        // Each application is written in one transaction, so that no controller sees pods without their owner.
        await ScaleRun.LoadAsync(cluster, applications.SelectMany(own => own.Prepend<HiveObject>(OwnerOf(own))), cancellation,
            together: PodsOfOneApplication + 1);
        using KubernetesClient client = cluster.Kubernetes();
        foreach (Pod[] own in applications) await CreateServiceAsync(client, own[0], cancellation);
        await MeasureAsync(cluster, $"{pods} pods, healthy", rounds, diagnoses: 0);

        Pod[][] crashing = [.. applications.Where((_, number) => number % 10 == 0)];
        await ScaleRun.LoadAsync(cluster, crashing.SelectMany(own => own).Select(Crashing), cancellation);
        await MeasureAsync(cluster, $"{pods} pods, {crashing.Sum(own => own.Length)} crashing", rounds, crashing.Length);
        return 0;
    }

    private static async Task MeasureAsync(TestCluster cluster, string title, int rounds, int diagnoses)
    {
        var times = new List<double>();
        for (int round = 0; round < rounds; round++)
        {
            long start = Stopwatch.GetTimestamp();
            string answer = (await cluster.HiveAsync("why")).Must().Output;
            times.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            if (answer.Split("\n  cause ").Length - 1 != diagnoses)
            {
                throw new InvalidOperationException($"not {diagnoses} diagnoses:\n{answer}");
            }
            // The controllers are still busy with the load during the first rounds.
            await Task.Delay(TimeSpan.FromSeconds(1));
        }
        double median = times.Order().ElementAt(rounds / 2);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{title}: {diagnoses} diagnoses; first {times[0]:0} ms, median {median:0} ms, slowest {times.Max():0} ms"));
    }

    /// <summary>The nodes are stored before their drones start, so the queens see them as lost for a moment.</summary>
    private static Node NodeOf(int number)
    {
        Node node = SimulatedCluster.Node(number);
        return node with { Metadata = node.Metadata with { Annotations = StringMap.Of(("hive.io/accept", "node-was-lost")) } };
    }

    private static Pod PodOf(int i, int nodes)
    {
        Pod pod = SimulatedCluster.Running(i, i % nodes);
        string name = string.Create(CultureInfo.InvariantCulture, $"app-{i / PodsOfOneApplication}");
        return pod with
        {
            Metadata = pod.Metadata with
            {
                Labels = pod.Metadata.Labels.With("app", name),
                OwnerReferences = [pod.Metadata.OwnerReferences[0] with { Name = name, Uid = name }],
            },
        };
    }

    private static ReplicaSet OwnerOf(Pod[] pods)
    {
        ReplicaSet set = SimulatedCluster.OwnerOf(0, pods.Length);
        ObjectMeta first = pods[0].Metadata;
        return set with
        {
            Metadata = set.Metadata with { Name = first.OwnerReferences[0].Name, Uid = first.OwnerReferences[0].Uid },
            Spec = set.Spec with
            {
                Selector = new LabelSelector { MatchLabels = first.Labels },
                Template = set.Spec.Template with { Metadata = new ObjectMeta { Labels = first.Labels } },
            },
        };
    }

    private static async Task CreateServiceAsync(KubernetesClient client, Pod pod, CancellationToken cancellation)
    {
        string name = pod.Metadata.Labels["app"];
        ApiAnswer made = await client.CreateAsync("/api/v1/namespaces/default/services", JsonNode.Parse($$"""
            { "metadata": { "name": "{{name}}" }, "spec": { "selector": { "app": "{{name}}" }, "ports": [ { "port": 8080 } ] } }
            """)!.AsObject(), cancellation);
        if (!made.Ok) throw new InvalidOperationException($"a Service cannot be created: {made.Message}");
    }

    private static Pod Crashing(Pod pod) => pod with
    {
        Status = pod.Status with
        {
            Conditions = [pod.Status.Conditions[0] with { Status = ConditionStatus.False }, pod.Status.Conditions[1]],
            ContainerStatuses =
            [
                pod.Status.ContainerStatuses[0] with
                {
                    Ready = false,
                    RestartCount = 5,
                    State = new ContainerState { Waiting = new ContainerStateWaiting { Reason = "CrashLoopBackOff" } },
                    LastState = new ContainerState { Terminated = new ContainerStateTerminated { ExitCode = 1, Reason = "Error" } },
                },
            ],
        },
    };
}
