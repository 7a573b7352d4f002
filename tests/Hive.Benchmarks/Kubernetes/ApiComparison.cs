using Hive.TestKit;

namespace Hive.Benchmarks.Kubernetes;

/// <summary>Three queens beside three API servers of Kubernetes on three members of etcd. Both take the same work by turns.</summary>
internal static class ApiComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks kubernetes [--apiserver PATH] [--against PROGRAM] [--rounds 3] [--seconds 4] [--pods 5000] [--only TEXT]
                 creates, lists and watches pods on three queens, beside three of this kube-apiserver on the installed etcd,
                 or beside another build of Hive. --only selects rows by a part of their names
        """;

    private const string Protobuf = "application/vnd.kubernetes.protobuf";
    private const int Watchers = 100, WatchedWrites = 50;

    private sealed record Figure(string Name, Func<ApiLoad, Task<double>> Run, bool IsRate = false);

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--apiserver", "--against", "--rounds", "--seconds", "--pods", "--only") is not { } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        var targets = new List<ApiTarget>();
        try
        {
            targets.Add(await ApiTarget.StartHiveAsync("Hive", Tool.Hive));
            if (options.Text("--against") is { } other) targets.Add(await ApiTarget.StartHiveAsync(other, other));
            if (options.Text("--apiserver") is { } program) targets.Add(await KubeApiServer.StartAsync(program, cancellation));
            await CompareAsync(targets, options, cancellation);
            return 0;
        }
        finally
        {
            foreach (ApiTarget target in targets) await target.DisposeAsync();
        }
    }

    private static async Task CompareAsync(List<ApiTarget> targets, BenchmarkOptions options, CancellationToken cancellation)
    {
        int rounds = options.Number("--rounds", 3), pods = options.Number("--pods", 5000);
        var duration = TimeSpan.FromSeconds(options.Number("--seconds", 4));
        Figure[] creations =
        [
            new("pods created, 1 client", load => load.CreateAsync(1, duration, cancellation), IsRate: true),
            new("pods created, 16 clients", load => load.CreateAsync(16, duration, cancellation), IsRate: true),
            new("pods created, 64 clients", load => load.CreateAsync(64, duration, cancellation), IsRate: true),
        ];
        Figure[] readings =
        [
            new($"listing {pods} pods, JSON", load => load.ListAsync("application/json", cancellation)),
            new($"listing {pods} pods, protobuf", load => load.ListAsync(Protobuf, cancellation)),
            // Shows how much of the next figure is the write itself.
            new("watch latency, 1 watcher", load => load.WatchAsync(1, WatchedWrites, cancellation)),
            new($"watch latency, {Watchers} watchers", load => load.WatchAsync(Watchers, WatchedWrites, cancellation)),
        ];
        bool IsChosen(Figure figure) => figure.Name.Contains(options.Text("--only") ?? "", StringComparison.Ordinal);

        var table = new FigureTable([.. targets.Select(target => target.Name)]);
        ApiLoad[] loads = [.. targets.Select(target => new ApiLoad(target))];
        foreach (ApiLoad load in loads) await load.PrepareAsync(cancellation);
        foreach (Figure figure in creations.Where(IsChosen)) await MeasureAsync(figure, loads, rounds, table);
        if (readings.Any(IsChosen))
        {
            foreach (ApiLoad load in loads)
            {
                await load.ClearAsync(cancellation);
                await load.FillAsync(pods, cancellation);
            }
            foreach (Figure figure in readings.Where(IsChosen)) await MeasureAsync(figure, loads, rounds, table);
            foreach ((int side, ApiTarget target) in targets.Index()) table.Add("all processes, MiB", side, target.Usage().Mebibytes);
        }
        table.Print();
    }

    /// <summary>Round 0 warms the servers up.</summary>
    private static async Task MeasureAsync(Figure figure, ApiLoad[] loads, int rounds, FigureTable table)
    {
        Console.WriteLine($"measuring {figure.Name}");
        for (int round = 0; round <= rounds; round++)
        {
            for (int turn = 0; turn < loads.Length; turn++)
            {
                int side = (round + turn) % loads.Length;
                double result = await figure.Run(loads[side]);
                if (round == 0) continue;
                table.Add($"{figure.Name}, {(figure.IsRate ? "a second" : "ms")}", side, result);
                if (figure.IsRate) table.Add($"{figure.Name}, CPU µs", side, loads[side].ProcessorPerPod.TotalMicroseconds);
            }
        }
    }
}
