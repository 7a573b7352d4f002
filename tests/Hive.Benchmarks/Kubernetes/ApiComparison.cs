using System.Globalization;
using Hive.EndToEnd.World;

namespace Hive.Benchmarks.Kubernetes;

/// <summary>Three queens beside Kubernetes' API server with one etcd: both run at the same time, and take the same work by turns.</summary>
internal static class ApiComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks kubernetes [--apiserver PATH | --against PROGRAM] [--rounds 3] [--seconds 4] [--pods 5000]
                 creates, lists and watches pods through the Kubernetes API of three queens, and of kube-apiserver with the installed etcd when its path is given
                 --against compares with another build of Hive instead
        """;

    private const string Protobuf = "application/vnd.kubernetes.protobuf";
    private const int Watchers = 100;
    private const int WatchedWrites = 50;

    private sealed record Figure(string Name, string Unit, string Goal, Func<ApiLoad, CancellationToken, Task<double>> Run);

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        var options = args.Chunk(2).ToDictionary(pair => pair[0], pair => pair[^1]);
        bool hasTwoPeers = options.ContainsKey("--apiserver") && options.ContainsKey("--against");
        bool hasUnknown = options.Keys.Except(["--apiserver", "--against", "--rounds", "--seconds", "--pods"]).Any();
        if (args.Length % 2 != 0 || hasTwoPeers || hasUnknown)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        var rounds = Number("--rounds", 3);
        var pods = Number("--pods", 5000);
        var duration = TimeSpan.FromSeconds(Number("--seconds", 4));
        Figure[] creations = [.. new[] { 1, 16, 64 }.Select(
            clients => new Figure($"creating pods, {clients} clients", "/s", "at least 2 x",
                (load, stop) => load.CreateAsync(clients, duration, stop)))];
        Figure[] readings =
        [
            new($"listing {pods} pods, JSON", "ms", "at most 0.33 x", (load, stop) => load.ListAsync("application/json", stop)),
            new($"listing {pods} pods, protobuf", "ms", "at most 0.33 x", (load, stop) => load.ListAsync(Protobuf, stop)),
            // Shows how much of the next figure is the write itself.
            new("watch latency, 1 watcher", "ms", "", (load, stop) => load.WatchAsync(1, WatchedWrites, stop)),
            new($"watch latency, {Watchers} watchers", "ms", "at most 0.17 x",
                (load, stop) => load.WatchAsync(Watchers, WatchedWrites, stop)),
        ];

        var targets = new List<ApiTarget>();
        try
        {
            targets.Add(await ApiTarget.StartHiveAsync("hive", Tool.Hive));
            if (options.TryGetValue("--against", out var other)) targets.Add(await ApiTarget.StartHiveAsync(other, other));
            if (options.TryGetValue("--apiserver", out var program)) targets.Add(await KubeApiServer.StartAsync(program, cancellation));
            ApiLoad[] loads = [.. targets.Select(target => new ApiLoad(target))];
            foreach (var load in loads) await load.PrepareAsync(cancellation);
            Console.WriteLine(
                $"medians of {rounds} runs by turns | {string.Join(" | ", targets.Select(target => target.Name))} | ratio | goal");
            foreach (var figure in creations) await MeasureAsync(figure, targets, loads, rounds, cancellation);
            foreach (var load in loads)
            {
                await load.ClearAsync(cancellation);
                await load.FillAsync(pods, cancellation);
            }
            foreach (var figure in readings) await MeasureAsync(figure, targets, loads, rounds, cancellation);
            Print("memory of all processes", "MiB", "", [.. targets.Select(target => target.Usage().Mebibytes)]);
            return 0;
        }
        finally
        {
            foreach (var target in targets) await target.DisposeAsync();
        }

        int Number(string name, int usual) => options.TryGetValue(name, out var text)
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : usual;
    }

    private static async Task MeasureAsync(
        Figure figure, List<ApiTarget> targets, ApiLoad[] loads, int rounds, CancellationToken cancellation)
    {
        var results = loads.Select(_ => new List<double>()).ToArray();
        var processor = new TimeSpan[loads.Length];
        // The first run warms up and does not count.
        for (var round = -1; round < rounds; round++)
        {
            for (var turn = 0; turn < loads.Length; turn++)
            {
                var which = (Math.Abs(round) + turn) % loads.Length;
                var before = targets[which].Usage().Processor;
                var result = await figure.Run(loads[which], cancellation);
                if (round < 0) continue;
                results[which].Add(result);
                processor[which] += targets[which].Usage().Processor - before;
            }
        }
        Print(figure.Name, figure.Unit, figure.Goal, [.. results.Select(Distribution.Median)], processor.Select(time => time / rounds));
    }

    private static void Print(string name, string unit, string goal, double[] values, IEnumerable<TimeSpan>? processor = null)
    {
        var ratio = values.Length > 1 ? (values[0] / values[1]).ToString("0.00", CultureInfo.InvariantCulture) + " x" : "-";
        var time = processor is null
            ? ""
            : $" | processor time of a run: {string.Join(", ", processor.Select(each => each.TotalSeconds.ToString("0.00 s", CultureInfo.InvariantCulture)))}";
        Console.WriteLine(
            $"{name} | {string.Join(" | ", values.Select(value => value.ToString("#,0.#", CultureInfo.InvariantCulture) + " " + unit))} | {ratio} | {goal}{time}");
    }
}
