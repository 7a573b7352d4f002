using System.Globalization;
using System.Text.RegularExpressions;
using Hive.EndToEnd.World;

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
    private static readonly string[] Put = ["put", "--key-size=8", "--val-size=256", "--key-space-size=100000"], Get = ["range", Key];

    private static readonly (string[] Words, int Clients, int Requests)[] Loads =
        [(Put, 1, 1_000), (Put, 64, 8_000), (Get, 1, 2_000), (Get, 64, 12_000)];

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
        Console.WriteLine("requests a second, median (least to most) | hive | etcd | ratio");
        foreach ((string[] words, int clients, int requests) in Loads)
        {
            List<double>[] rates = [[], []];
            for (int turn = 0; turn < targets.Length * options.Number("--rounds", 5); turn++)
            {
                cancellation.ThrowIfCancellationRequested();
                string endpoints = string.Join(',', targets[turn % 2].Endpoints);
                rates[turn % 2].Add(await MeasureAsync(program,
                    [$"--endpoints={endpoints}", $"--conns={clients}", $"--clients={clients}", .. words, $"--total={requests}"]));
            }
            double ratio = Distribution.Median(rates[0]) / Distribution.Median(rates[1]);
            Console.WriteLine($"{words[0]}, {clients} clients | {string.Join(" | ", rates.Select(Distribution.Spread))} | {ratio:n2}");
        }
        return 0;
    }

    private static async Task<double> MeasureAsync(string program, string[] words)
    {
        ToolResult run = (await Tool.RunAsync(program, words)).Must();
        if (run.Output.Contains("Error distribution", StringComparison.Ordinal)) throw new InvalidOperationException(run.All);
        return double.Parse(Rate.Match(run.Output).Groups[1].Value, CultureInfo.InvariantCulture);
    }
}
