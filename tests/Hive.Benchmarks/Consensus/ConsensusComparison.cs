using System.Diagnostics;
using System.Globalization;
using Hive.TestKit;

namespace Hive.Benchmarks.Consensus;

/// <summary>Consensus alone, without an API in front: <c>Hive.Queen</c> beside the Raft package that users of .NET would take.</summary>
internal static class ConsensusComparison
{
    public const string Usage =
        """
               Hive.Benchmarks consensus [--rounds N] [--seconds N] [--kills N] [--losses N]
                 Hive.Queen beside DotNext.Net.Cluster, with its defaults and with a log that flushes on followers: rate of puts at the
                 leader, write gap after its death, and acknowledged writes lost when all members are killed and the old leader stays away
        """;

    public const string Hive = "Hive.Queen", DotNext = "DotNext, defaults", FlushingDotNext = "DotNext, flushing";

    private static readonly string[] Kinds = [Hive, DotNext, FlushingDotNext];
    private static readonly int[] Clients = [1, 64, 1_000];

    /// <summary>A member that was started again has compiled what it needs by then.</summary>
    private static readonly TimeSpan BetweenKills = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WritesBeforeLoss = TimeSpan.FromSeconds(1);

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        int Option(string name, int usual) => Array.IndexOf(args, name) is >= 0 and var at && at + 1 < args.Length
            ? int.Parse(args[at + 1], CultureInfo.InvariantCulture)
            : usual;
        await RatesAsync(Option("--rounds", 5), Option("--seconds", 2), cancellation);
        await GapsAsync(Option("--kills", 10), cancellation);
        await LossesAsync(Option("--losses", 10), cancellation);
        return 0;
    }

    private static async Task RatesAsync(int rounds, int seconds, CancellationToken cancellation)
    {
        await using ConsensusCluster hive = await ConsensusCluster.StartAsync(Hive), dotNext = await ConsensusCluster.StartAsync(DotNext);
        await using ConsensusCluster flushing = await ConsensusCluster.StartAsync(FlushingDotNext);
        ConsensusCluster[] clusters = [hive, dotNext, flushing];
        foreach (int clients in Clients)
        {
            List<double[]>[] runs = [[], [], []];
            // The first round compiles and fills caches.
            for (int round = 0; round <= rounds; round++)
            {
                for (int turn = 0; turn < Kinds.Length; turn++)
                {
                    cancellation.ThrowIfCancellationRequested();
                    int kind = (round + turn) % Kinds.Length;
                    double[] run = await RateAsync(clusters[kind], clients, seconds);
                    if (round > 0) runs[kind].Add(run);
                }
            }
            for (int kind = 0; kind < Kinds.Length; kind++)
            {
                double Median(int column) => Distribution.Median(runs[kind].Select(run => run[column]));
                Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                    $"put by {clients,5}: {Kinds[kind],-20} {Median(0),8:F0} /s  p50 {Median(1) / 1000,7:F2} ms  p99 {Median(2) / 1000,7:F2} ms  {Median(4),6:F0} us of processor  {runs[kind].Sum(run => run[3])} errors"));
            }
        }
    }

    /// <summary>Rate, p50, p99, errors, and processor time of all members for each put.</summary>
    private static async Task<double[]> RateAsync(ConsensusCluster cluster, int clients, int seconds)
    {
        int leader = await cluster.LeaderAsync();
        TimeSpan before = cluster.ProcessorTime();
        string answer = await cluster.AskAsync(leader, $"load {clients} {seconds}");
        double[] figures = [.. answer.Split(' ').Select(figure => double.Parse(figure, CultureInfo.InvariantCulture))];
        return [.. figures, (cluster.ProcessorTime() - before).TotalMicroseconds / Math.Max(1, figures[0] * seconds)];
    }

    private static async Task GapsAsync(int kills, CancellationToken cancellation)
    {
        foreach (string kind in Kinds)
        {
            await using ConsensusCluster cluster = await ConsensusCluster.StartAsync(kind);
            for (int member = 0; member < 3; member++) await cluster.AskAsync(member, "write");
            var gaps = new Distribution();
            for (int kill = 0; kill < kills; kill++)
            {
                await Task.Delay(BetweenKills, cancellation);
                int leader = await cluster.LeaderAsync();
                cluster.Book(leader).First = 0;
                await Poll.UntilAsync(() => cluster.Book(leader).First != 0, "the leader takes writes");
                int[] others = [.. ConsensusCluster.AllBut(leader)];
                foreach (int other in others) cluster.Book(other).First = 0;
                await cluster.KillAsync(leader);
                await Poll.UntilAsync(() => others.Any(other => cluster.Book(other).First != 0), "writes go on");
                gaps.Add(others.Select(other => cluster.Book(other).First).Where(first => first != 0).Min() - cluster.Book(leader).Last);
                await cluster.StartAsync([leader]);
                await cluster.AskAsync(leader, "write");
            }
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"leader killed {kills} times: {kind,-20} write gap {gaps.Percentile(0.5).TotalMilliseconds:F0} ms, worst {gaps.Percentile(1).TotalMilliseconds:F0} ms"));
        }
    }

    /// <summary>All members are killed at once, and the one that led stays away: what it acknowledged must be on the disk of another.</summary>
    private static async Task LossesAsync(int times, CancellationToken cancellation)
    {
        foreach (string kind in Kinds)
        {
            (int runs, long lost, long acknowledged) = (0, 0, 0);
            for (int time = 0; time < times; time++)
            {
                await using ConsensusCluster cluster = await ConsensusCluster.StartAsync(kind);
                int leader = await cluster.LeaderAsync();
                await cluster.AskAsync(leader, "write");
                await Task.Delay(WritesBeforeLoss, cancellation);
                await cluster.KillAsync(0, 1, 2);
                await cluster.StartAsync(ConsensusCluster.AllBut(leader));
                string held = await cluster.AskAsync(await cluster.LeaderAsync(), "read");
                long missing = held.Split(' ')
                    .Select((number, writer) => Math.Max(0,
                        cluster.Book(leader).Count(writer) - long.Parse(number, CultureInfo.InvariantCulture))).Sum();
                acknowledged += Enumerable.Range(0, AcknowledgementBook.Writers).Sum(cluster.Book(leader).Count);
                lost += missing;
                if (missing > 0) runs++;
            }
            Console.WriteLine($"all killed {times} times, old leader away: {kind,-20} "
                + $"acknowledged writes lost in {runs} runs: {lost} of {acknowledged}");
        }
    }
}
