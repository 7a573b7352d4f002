using Hive.Benchmarks.Nodes;
using Hive.TestKit;

namespace Hive.Benchmarks.Cost;

/// <summary>
/// What a small cluster costs: three queens and a drone beside three members of Kubernetes' control
/// plane and a node. Growth is measured once and last, because a heap does not shrink at once.
/// </summary>
internal static class CostComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks cost --kubernetes FOLDER [--hive PROGRAM] [--rounds 5] [--seconds 60] [--only idle]
                 idle cost, memory for ConfigMaps and definitions, and the time to bind 1,000 replicas, beside the programs in FOLDER
        """;

    private const int Members = 3;
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(30);

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--kubernetes", "--hive", "--rounds", "--seconds", "--only") is not { } options
            || options.Text("--only") is not (null or "idle")
            || options.Text("--kubernetes") is not { } programs || !Environment.IsPrivilegedProcess)
        {
            await Console.Error.WriteLineAsync($"{Usage}\nRun it as root, with tests/isolated.");
            return 2;
        }
        var table = new FigureTable("Hive", "Kubernetes");
        Console.WriteLine("starting both clusters");
        (NodeTarget peer, _) = await NodeTarget.StartKubernetesAsync(Path.GetFullPath(programs), "", cancellation, Members);
        await using (peer)
        {
            await using NodeTarget own = await NodeTarget.StartHiveAsync(options.Hive, null, cancellation, Members);
            using CostLoad hive = new(own.Api, cancellation), kubernetes = new(peer.Api, cancellation);
            await kubernetes.UntilNodeIsReadyAsync();
            await Task.Delay(Settling, cancellation);
            for (int round = 1; round <= options.Number("--rounds", 5); round++)
            {
                Console.WriteLine($"round {round}");
                await MeasureIdleAsync([own, peer], TimeSpan.FromSeconds(options.Number("--seconds", 60)), table, cancellation);
            }
            if (options.Text("--only") is null) await MeasureLoadsAsync([own, peer], [hive, kubernetes], table, cancellation);
            table.Print();
        }
        return 0;
    }

    private static async Task MeasureIdleAsync(NodeTarget[] targets, TimeSpan window, FigureTable table, CancellationToken cancellation)
    {
        IdleMeter[] members = [.. targets.Select(target => new IdleMeter(target.Api.Processes, Members))];
        IdleMeter[] nodes = [.. targets.Select(target => new IdleMeter([.. target.FindProcesses().Where(IsAgent)], 1))];
        await Task.Delay(window, cancellation);
        for (int side = 0; side < targets.Length; side++)
        {
            foreach ((string unit, double value) in members[side].Read()) table.Add($"queen, {unit}", side, value);
            foreach ((string unit, double value) in nodes[side].Read()) table.Add($"drone, {unit}", side, value);
        }
    }

    private static async Task MeasureLoadsAsync(NodeTarget[] targets, CostLoad[] loads, FigureTable table, CancellationToken cancellation)
    {
        await AddGrowthAsync($"{CostLoad.MapMegabytes} MB of ConfigMaps", load => load.AddConfigMapsAsync());
        await AddGrowthAsync($"{CostLoad.Definitions} large definitions", load => load.AddDefinitionsAsync());
        for (int side = 0; side < loads.Length; side++)
        {
            table.Add($"{CostLoad.Replicas} replicas are bound, s", side, (await loads[side].BindReplicasAsync()).TotalSeconds);
        }

        async Task AddGrowthAsync(string what, Func<CostLoad, Task> store)
        {
            Console.WriteLine($"storing {what}");
            double[] before = [.. targets.Select(MemoryOfMember)];
            foreach (CostLoad load in loads) await store(load);
            await Task.Delay(Settling, cancellation);
            for (int side = 0; side < targets.Length; side++)
            {
                table.Add($"{what}, MiB more a queen", side, MemoryOfMember(targets[side]) - before[side]);
            }
        }
    }

    private static double MemoryOfMember(NodeTarget target) => ProcessTable.ResidentMebibytes(target.Api.Processes) / Members;

    /// <summary>The drone, or the kubelet and kube-proxy. containerd does not count.</summary>
    private static bool IsAgent(int process) =>
        ProcessTable.Command(process).Split(' ') is [var program, var first, ..]
        && (Path.GetFileName(program) is "kubelet" or "kube-proxy" || first == "drone");
}
