using Hive.TestKit;

namespace Hive.Benchmarks.Nodes;

/// <summary>A drone with the built-in runtime beside a kubelet with containerd. Both clusters run, and they start pods by turns.</summary>
internal static class NodeComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks nodes --kubernetes FOLDER [--hive PROGRAM] [--cni /usr/lib/cni] [--rounds 5] [--singles 5] [--pods 100]
                 the start and the memory of pods on the built-in runtime, beside Kubernetes' programs in FOLDER with containerd.
                 With --pods 0, only single pods start
        """;

    /// <summary>Lets the work that follows a start or a removal end, so that it does not slow the next start.</summary>
    private static readonly TimeSpan ShortRest = TimeSpan.FromSeconds(1), LongRest = TimeSpan.FromSeconds(12);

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
        var table = new FigureTable("Hive", "Kubernetes");
        for (int step = 0; step < 2 * rounds; step++)
        {
            int side = (step / 2 + step) % 2;
            NodeLoad load = loads[side];
            if (step % 2 == 0) Console.WriteLine($"round {step / 2 + 1}");
            for (int i = 0; i < singles; i++)
            {
                // The kubelet looks at its containers once a second. A fixed rest would always meet the same moment of that.
                await Task.Delay(ShortRest * (1 + Random.Shared.NextDouble()), cancellation);
                table.Add("until it is ready, ms", side, await load.StartAsync(1, cancellation));
            }
            await load.ClearAsync(cancellation);
            if (pods == 0) continue;

            await Task.Delay(ShortRest, cancellation);
            table.Add($"{pods} pods at once, ms", side, await load.StartAsync(pods, cancellation));
            await Task.Delay(LongRest, cancellation);
            (double node, double controlPlane) = load.Memory;
            table.Add("node, MiB a pod", side, (node - empty[side].Node) / pods);
            table.Add("control plane, MiB a pod", side, (controlPlane - empty[side].ControlPlane) / pods);
            await load.ClearAsync(cancellation);
            await Task.Delay(LongRest, cancellation);
        }
        table.Print();
    }
}
