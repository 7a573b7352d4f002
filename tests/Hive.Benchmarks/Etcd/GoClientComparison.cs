using System.Globalization;
using System.Text.RegularExpressions;
using Hive.TestKit;

namespace Hive.Benchmarks.Etcd;

/// <summary>Three queens beside three members of etcd, by turns, under the load of etcd's own tool with its Go client.</summary>
internal static partial class GoClientComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks go-client --benchmark PROGRAM [--hive PROGRAM] [--rounds 5]
                 puts and gets with etcd's tool `benchmark`, beside the installed etcd
        """;

    private const string Key = "key";
    private const int MostConnections = 100;
    private static readonly string[] Put = ["put", "--key-size=8", "--val-size=256", "--key-space-size=100000"], Get = ["range", Key];

    private static readonly Load[] Loads =
    [
        new("puts, 1 client", Put, 1, 900), new("puts, 64 clients", Put, 64, 6_000), new("puts, 1,000 clients", Put, 1_000, 10_000),
        new("linearizable gets, 1 client", Get, 1, 1_800), new("linearizable gets, 1,000 clients", Get, 1_000, 15_000),
    ];

    private sealed record Load(string Name, string[] Words, int Clients, int Requests);

    [GeneratedRegex(@"Requests/sec:\s+([0-9.]+)")]
    private static partial Regex Rate { get; }

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--benchmark", "--hive", "--rounds") is not { } options
            || options.Text("--benchmark") is not { } program)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        await using LocalMembers hive = await LocalMembers.StartHiveAsync("hive", options.Hive, cancellation);
        await using LocalMembers etcd = await LocalMembers.StartEtcdAsync(cancellation);
        Target[] targets = [hive.Target, etcd.Target];
        foreach (Target target in targets)
        {
            await target.WaitUntilServingAsync(cancellation);
            (await Tool.RunAsync("etcdctl", [$"--endpoints={target.Endpoints[0]}", "put", Key, new string('v', 256)])).Must();
        }
        var table = new FigureTable("Hive", "etcd");
        foreach (Load load in Loads)
        {
            Console.WriteLine($"measuring {load.Name}");
            // A shorter run warms the members up.
            foreach (Target target in targets) await MeasureAsync(program, target, load with { Requests = load.Requests / 3 });
            for (int turn = 0; turn < targets.Length * options.Number("--rounds", 5); turn++)
            {
                cancellation.ThrowIfCancellationRequested();
                int side = turn % targets.Length;
                TimeSpan before = targets[side].ProcessorTime.GetValueOrDefault();
                table.Add($"{load.Name}, a second", side, await MeasureAsync(program, targets[side], load));
                TimeSpan used = targets[side].ProcessorTime.GetValueOrDefault() - before;
                table.Add($"{load.Name}, CPU µs", side, used.TotalMicroseconds / load.Requests);
            }
        }
        table.Print();
        return 0;
    }

    /// <summary>Returns the requests a second. A single client uses each member in turn, because the leader answers sooner.</summary>
    private static async Task<double> MeasureAsync(string program, Target target, Load load)
    {
        string all = string.Join(',', target.Endpoints);
        string[] parts = load.Clients == 1 ? all.Split(',') : [all];
        int requests = load.Requests / parts.Length, connections = Math.Min(load.Clients, MostConnections);
        double seconds = 0;
        foreach (string endpoints in parts)
        {
            seconds += requests / await RateOfAsync(program,
                [$"--endpoints={endpoints}", $"--conns={connections}", $"--clients={load.Clients}", .. load.Words, $"--total={requests}"]);
        }
        return requests * parts.Length / seconds;
    }

    private static async Task<double> RateOfAsync(string program, string[] words)
    {
        ToolResult run = (await Tool.RunAsync(program, words)).Must();
        if (run.Output.Contains("Error distribution", StringComparison.Ordinal)) throw new InvalidOperationException(run.All);
        return double.Parse(Rate.Match(run.Output).Groups[1].Value, CultureInfo.InvariantCulture);
    }
}
