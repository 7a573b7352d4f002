using Hive.Benchmarks.Nodes;

namespace Hive.Benchmarks.Cost;

/// <summary>
/// What a small cluster costs: three queens and a drone beside three members of Kubernetes' control
/// plane and a node. Each round starts both anew, because a heap that has grown does not shrink at once.
/// </summary>
internal static class CostComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks cost --kubernetes FOLDER [--hive PROGRAM] [--rounds 5] [--seconds 60]
                 idle cost, memory for ConfigMaps and definitions, and the time to bind 1,000 replicas, beside the programs in FOLDER
        """;

    private const int Members = 3;

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--kubernetes", "--hive", "--rounds", "--seconds") is not { } options
            || options.Text("--kubernetes") is not { } programs || !Environment.IsPrivilegedProcess)
        {
            await Console.Error.WriteLineAsync($"{Usage}\nRun it as root, with tests/isolated.");
            return 2;
        }
        var figures = new OrderedDictionary<string, List<double>[]>();
        var rest = TimeSpan.FromSeconds(options.Number("--seconds", 60));
        for (int round = 1; round <= options.Number("--rounds", 5); round++)
        {
            Console.WriteLine($"round {round}, load {(await File.ReadAllTextAsync("/proc/loadavg", cancellation)).Split(' ')[0]}");
            (NodeTarget peer, _) = await NodeTarget.StartKubernetesAsync(Path.GetFullPath(programs), "", cancellation, Members);
            await using (peer)
            {
                await using NodeTarget own = await NodeTarget.StartHiveAsync(options.Hive, null, cancellation, Members);
                using CostLoad hive = new(own.Api, cancellation), kubernetes = new(peer.Api, cancellation);
                await RunRoundAsync([own, peer], [hive, kubernetes], rest, Add, cancellation);
            }
            Print(figures, round);
        }
        return 0;

        void Add(string name, int which, double value)
        {
            figures.TryAdd(name, [[], []]);
            figures[name][which].Add(value);
        }
    }

    private static void Print(OrderedDictionary<string, List<double>[]> figures, int rounds)
    {
        Console.WriteLine($"median of {rounds} (least to most) | hive | kubernetes | ratio");
        foreach ((string name, List<double>[] values) in figures)
        {
            double peer = Distribution.Median(values[1]);
            string ratio = peer == 0 ? "-" : $"{Distribution.Median(values[0]) / peer:n2}";
            Console.WriteLine($"{name} | {Distribution.Spread(values[0])} | {Distribution.Spread(values[1])} | {ratio}");
        }
    }

    private static async Task RunRoundAsync(
        NodeTarget[] targets, CostLoad[] loads, TimeSpan rest, Action<string, int, double> add, CancellationToken cancellation)
    {
        foreach (CostLoad load in loads) await load.UntilNodeIsReadyAsync();
        await Task.Delay(rest / 2, cancellation);
        IdleMeter[] members = [.. targets.Select(target => new IdleMeter(target.Api.Processes, Members))];
        IdleMeter[] nodes = [.. targets.Select(target => new IdleMeter([.. target.FindProcesses().Where(IsAgent)], 1))];
        await Task.Delay(rest, cancellation);
        for (int which = 0; which < targets.Length; which++)
        {
            foreach ((string unit, double value) in members[which].Read()) add($"idle member, {unit}", which, value);
            foreach ((string unit, double value) in nodes[which].Read()) add($"idle node, {unit}", which, value);
        }
        await AddGrowthAsync($"{CostLoad.MapMegabytes} MB of ConfigMaps", load => load.AddConfigMapsAsync());
        await AddGrowthAsync($"{CostLoad.Definitions} large definitions", load => load.AddDefinitionsAsync());
        for (int which = 0; which < loads.Length; which++)
        {
            add($"{CostLoad.Replicas} replicas are bound, s", which, (await loads[which].BindReplicasAsync()).TotalSeconds);
        }

        async Task AddGrowthAsync(string what, Func<CostLoad, Task> store)
        {
            double[] before = [.. targets.Select(target => ProcessTable.Mebibytes(target.Api.Processes))];
            foreach (CostLoad load in loads) await store(load);
            await Task.Delay(rest / 2, cancellation);
            for (int which = 0; which < targets.Length; which++)
            {
                add($"{what}, MiB more a member", which, (ProcessTable.Mebibytes(targets[which].Api.Processes) - before[which]) / Members);
            }
        }
    }

    /// <summary>The drone, or the kubelet and kube-proxy. containerd does not count.</summary>
    private static bool IsAgent(int process) =>
        ProcessTable.Command(process).Split(' ') is [var program, var first, ..]
        && (Path.GetFileName(program) is "kubelet" or "kube-proxy" || first == "drone");
}
