using System.Diagnostics;
using System.Net;
using Hive.Benchmarks.Etcd;
using Hive.TestKit;

namespace Hive.Benchmarks.Failover;

/// <summary>Takes the leader from Hive and from etcd, on fast and on slow disks. Each round has new clusters.</summary>
internal sealed class ElectionComparison(string hive, CancellationToken cancellation)
{
    public const string Usage =
        """
        usage: Hive.Benchmarks elections [--hive PROGRAM] [--rounds N] [--seconds N]
                 beside etcd: the gap in writes for a killed and a silent leader (5 rounds), and writes on slow disks (20 s each)
                 0 leaves that part out. It fails if etcd writes on slow disks and Hive does not
        """;

    private const int Members = 3;
    private static readonly string[] Sides = ["Hive", "etcd"];
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan QuickPace = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan SlowPace = TimeSpan.FromMilliseconds(250);

    private static readonly (int Shortest, int Longest)[] SyncMilliseconds =
        [(150, 150), (500, 500), (1000, 1000), (3000, 3000), (300, 8000)];

    private readonly FigureTable _table = new(Sides);

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--rounds", "--seconds") is not { } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        var comparison = new ElectionComparison(options.Hive, cancellation);
        for (int round = 0; round < options.Number("--rounds", 5); round++)
        {
            await comparison.CompareGapsAsync("killed", Signal.Kill);
            await comparison.CompareGapsAsync("silent", Signal.Stop);
        }
        bool keepsUp = true;
        var time = TimeSpan.FromSeconds(options.Number("--seconds", 20));
        foreach ((int shortest, int longest) in time > TimeSpan.Zero ? SyncMilliseconds : [])
        {
            keepsUp &= await comparison.CompareSlowDisksAsync(shortest, longest, time);
        }
        comparison._table.Print();
        if (!keepsUp) await Console.Error.WriteLineAsync("etcd has completed writes where Hive has not");
        return keepsUp ? 0 : 1;
    }

    private async Task CompareGapsAsync(string fault, Signal signal)
    {
        for (int side = 0; side < Sides.Length; side++)
        {
            await using LocalMembers cluster = await StartAsync(side, null);
            _ = await WriteAsync(cluster, WarmUp, QuickPace);
            TimeSpan gap = await LoseLeaderAsync(cluster, signal, QuickPace)
                ?? throw new TimeoutException($"{Sides[side]} does not replace a {fault} leader");
            _table.Add($"leader {fault}: gap in writes, ms", side, gap.TotalMilliseconds);
        }
    }

    /// <summary>Both sides run at once, because they mostly wait. Returns whether Hive wrote whenever etcd did.</summary>
    private async Task<bool> CompareSlowDisksAsync(int shortest, int longest, TimeSpan time)
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory("hive-syncs-");
        try
        {
            var syncs = new SlowSyncs(folder.FullName);
            await using LocalMembers own = await StartAsync(0, syncs);
            await using LocalMembers etcd = await StartAsync(1, syncs);
            LocalMembers[] both = [own, etcd];
            _ = await Task.WhenAll(both.Select(cluster => WriteAsync(cluster, WarmUp, SlowPace)));
            syncs.Set(shortest, longest);
            double[] shares = await Task.WhenAll(both.Select(cluster => WriteAsync(cluster, time, SlowPace)));
            TimeSpan?[] gaps = await Task.WhenAll(both.Select(cluster => LoseLeaderAsync(cluster, Signal.Kill, SlowPace)));
            string row = shortest == longest ? $"syncs of {longest} ms" : $"syncs of {shortest} to {longest} ms";
            for (int side = 0; side < Sides.Length; side++)
            {
                _table.Add($"{row}: acknowledged writes, %", side, shares[side]);
                if (gaps[side] is { } gap) _table.Add($"{row}, leader killed: next write, s", side, gap.TotalSeconds);
            }
            return shares[0] >= shares[1] && (gaps[0] is not null || gaps[1] is null);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private async Task<double> WriteAsync(LocalMembers cluster, TimeSpan time, TimeSpan pace)
    {
        using var writer = new PacedWriter(cluster.Target.Endpoints, pace);
        return await writer.WriteAsync(time, cancellation);
    }

    /// <summary>Returns the time until the next write, or null. A cluster without a leader loses its first member.</summary>
    private async Task<TimeSpan?> LoseLeaderAsync(LocalMembers cluster, Signal signal, TimeSpan pace)
    {
        IReadOnlyList<IPEndPoint> members = cluster.Target.Endpoints;
        double[] leads = await Task.WhenAll(members.Select(one => MemberMetrics.ReadAsync(one, "etcd_server_is_leader", cancellation)));
        int leader = Array.IndexOf(leads, leads.Max());
        using var writer = new PacedWriter([.. members.Except([members[leader]])], pace);
        if (!Signals.Send(cluster.ProcessIdOf(leader), signal)) throw new InvalidOperationException("the leader has ended by itself");
        return await writer.UntilWrittenAsync(Patience, cancellation);
    }

    private Task<LocalMembers> StartAsync(int side, SlowSyncs? syncs) => LocalMembers.StartAsync(Sides[side], async folder =>
    {
        MemberStarts members = side == 0 ? await HiveMembers.DescribeAsync(hive, folder, Members) : EtcdMembers.Describe(folder, Members);
        return syncs is null ? members : members with { Starts = [.. members.Starts.Select(start => Wrap(start, syncs))] };
    }, cancellation);

    private static ProcessStartInfo Wrap(ProcessStartInfo start, SlowSyncs syncs)
    {
        (string program, string[] arguments) = syncs.Wrap(start.FileName, start.ArgumentList);
        return new ProcessStartInfo(program, arguments);
    }
}
