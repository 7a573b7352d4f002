using System.Diagnostics;
using Hive.TestKit;

namespace Hive.Benchmarks.Nodes;

/// <summary>The start of a pod whose image is new to its drone, beside containerd's pull of that image.</summary>
internal static class PullComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks pull [--hive PROGRAM] [--rounds 5]
                 a pod with a new image of 313 MiB from a local registry, beside `ctr image pull`; as root, with tests/isolated
        """;

    private const string Time = "a new image, s", Processor = "a new image, CPU s";
    private const int Own = 0, Peer = 1;

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--rounds") is not { } options || !Environment.IsPrivilegedProcess)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        string folder = Directory.CreateTempSubdirectory("hive-bench-").FullName, registry = TestCluster.FreeAddresses(1)[0];
        try
        {
            Console.WriteLine("making the image");
            string script = Path.Combine(Tool.Repository, "tests", "Hive.Benchmarks", "Nodes", "registry");
            await using var servers = new Running(Tool.Start(script, [folder, registry]));
            await servers.UntilAsync(lines => lines.Contains("ready") || servers.Process.HasExited);
            if (servers.Process.HasExited) throw new InvalidOperationException(await servers.AllTextAsync());
            var table = new FigureTable("Hive", "containerd");
            for (int round = 1; round <= options.Number("--rounds", 5); round++)
            {
                Console.WriteLine($"round {round}");
                await StartPodAsync(options.Hive, registry, table, cancellation);
                await PullAsync(folder, $"{registry}/large:1", table);
            }
            table.Print();
            return 0;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    /// <summary>Starts a new cluster, because a drone keeps its layers.</summary>
    private static async Task StartPodAsync(string program, string registry, FigureTable table, CancellationToken cancellation)
    {
        await using NodeTarget hive = await NodeTarget.StartHiveAsync(program, null, cancellation);
        using var load = new NodeLoad(hive) { Image = $"{registry}/small:1" };
        await load.PrepareAsync(cancellation);
        load.Image = $"{registry}/large:1";
        (await Tool.RunAsync("sync", [])).Must();
        TimeSpan Used() => ProcessTable.ProcessorTime(hive.FindProcesses().Concat(hive.Api.Processes));
        TimeSpan before = Used();
        table.Add(Time, Own, await load.StartAsync(1, cancellation) / 1000);
        table.Add(Processor, Own, (Used() - before).TotalSeconds);
    }

    private static async Task PullAsync(string folder, string image, FigureTable table)
    {
        string[] images = ["--address", Path.Combine(folder, "socket"), "image"];
        // ctr does the download. Its time counts as that of a child of this process.
        int[] processes = [Environment.ProcessId, .. ProcessTable.Naming(Path.Combine(folder, "containerd.toml"))];
        TimeSpan Used() => ProcessTable.ProcessorTime(processes) - Environment.CpuUsage.TotalTime;
        (await Tool.RunAsync("sync", [])).Must();
        TimeSpan before = Used();
        long began = Stopwatch.GetTimestamp();
        (await Tool.RunAsync("ctr", [.. images, "pull", "--plain-http", image])).Must();
        table.Add(Time, Peer, Stopwatch.GetElapsedTime(began).TotalSeconds);
        table.Add(Processor, Peer, (Used() - before).TotalSeconds);
        (await Tool.RunAsync("ctr", [.. images, "rm", "--sync", image])).Must();
    }
}
