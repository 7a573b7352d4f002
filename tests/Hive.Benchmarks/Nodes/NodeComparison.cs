namespace Hive.Benchmarks.Nodes;

/// <summary>A drone with the built-in runtime beside a kubelet with containerd. Both clusters run, and they start pods by turns.</summary>
internal static class NodeComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks nodes --kubernetes FOLDER [--hive PROGRAM] [--cni /usr/lib/cni] [--rounds 5] [--singles 5] [--pods 100]
                 the start and the memory of pods on the built-in runtime, beside Kubernetes' programs in FOLDER with containerd
        """;

    /// <summary>Lets the work that follows a start or a removal end, so that it does not slow the next start.</summary>
    private static readonly TimeSpan ShortRest = TimeSpan.FromSeconds(1), LongRest = TimeSpan.FromSeconds(12);

    /// <summary>The result of one cluster in one round. Times are in milliseconds, memory is in MiB for each pod.</summary>
    private sealed record Turn(double[] Singles, double All, double NodeMemory, double ControlPlaneMemory);

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--kubernetes", "--hive", "--cni", "--rounds", "--singles", "--pods") is not { } options
            || options.Text("--kubernetes") is not { } programs)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        string plugins = Path.GetFullPath(options.Text("--cni") ?? "/usr/lib/cni");
        if (!Environment.IsPrivilegedProcess || !File.Exists(Path.Combine(plugins, "bridge")))
        {
            await Console.Error.WriteLineAsync($"Run this as root, with the package containernetworking-plugins in {plugins}.");
            return 2;
        }
        (NodeTarget peer, string archive) = await NodeTarget.StartKubernetesAsync(Path.GetFullPath(programs), plugins, cancellation);
        await using (peer)
        {
            using var kubernetes = new NodeLoad(peer);
            await kubernetes.PrepareAsync(cancellation);
            await using NodeTarget own = await NodeTarget.StartHiveAsync(options.Hive, archive, cancellation);
            using var hive = new NodeLoad(own);
            await hive.PrepareAsync(cancellation);
            await CompareAsync([hive, kubernetes], options.Number("--rounds", 5), options.Number("--singles", 5),
                options.Number("--pods", 100), cancellation);
        }
        return 0;
    }

    private static async Task CompareAsync(NodeLoad[] loads, int rounds, int singles, int pods, CancellationToken cancellation)
    {
        // Every round is compared with the memory before the first one, because a heap that has grown does not shrink at once.
        (double Node, double ControlPlane)[] empty = [.. loads.Select(load => load.Memory)];
        List<Turn>[] turns = [[], []];
        for (int step = 0; step < 2 * rounds; step++)
        {
            int which = (step / 2 + step) % 2;
            string load = (await File.ReadAllTextAsync("/proc/loadavg", cancellation)).Split(' ')[0];
            Turn turn = await RunTurnAsync(loads[which], singles, pods, empty[which], cancellation);
            turns[which].Add(turn);
            Console.WriteLine($"round {step / 2 + 1}, {(which == 0 ? "hive" : "kubernetes")}, load {load} before: one pod "
                + $"{Distribution.Median(turn.Singles):n0} ms, {pods} pods {turn.All:n0} ms, {turn.NodeMemory:n2} MiB a pod");
        }
        Console.WriteLine("median (least to most) | hive | kubernetes | ratio | goal");
        Row("one pod, ms", "at most 0.25 x", turn => turn.Singles);
        Row($"{pods} pods, ms", "at most 0.33 x", turn => [turn.All]);
        Row("node, MiB a pod", "at most 2 MiB", turn => [turn.NodeMemory]);
        Row("control plane, MiB a pod", "", turn => [turn.ControlPlaneMemory]);
        Console.WriteLine($"without pods, MiB | node {empty[0].Node:n0}, control plane {empty[0].ControlPlane:n0} "
            + $"| node {empty[1].Node:n0}, control plane {empty[1].ControlPlane:n0}");

        void Row(string name, string goal, Func<Turn, double[]> values)
        {
            double[] ours = [.. turns[0].SelectMany(values)], theirs = [.. turns[1].SelectMany(values)];
            double ratio = Distribution.Median(ours) / Distribution.Median(theirs);
            Console.WriteLine($"{name} | {Distribution.Spread(ours)} | {Distribution.Spread(theirs)} | {ratio:n2} x | {goal}");
        }
    }

    private static async Task<Turn> RunTurnAsync(
        NodeLoad load, int singles, int pods, (double Node, double ControlPlane) empty, CancellationToken cancellation)
    {
        double[] times = new double[singles];
        for (int i = 0; i < singles; i++)
        {
            // The kubelet looks at its containers once a second. A fixed rest would always meet the same moment of that.
            await Task.Delay(ShortRest * (1 + Random.Shared.NextDouble()), cancellation);
            times[i] = await load.StartAsync(1, cancellation);
        }
        await load.ClearAsync(cancellation);
        await Task.Delay(ShortRest, cancellation);
        double all = await load.StartAsync(pods, cancellation);
        await Task.Delay(LongRest, cancellation);
        (double node, double controlPlane) = load.Memory;
        await load.ClearAsync(cancellation);
        await Task.Delay(LongRest, cancellation);
        return new Turn(times, all, (node - empty.Node) / pods, (controlPlane - empty.ControlPlane) / pods);
    }
}
