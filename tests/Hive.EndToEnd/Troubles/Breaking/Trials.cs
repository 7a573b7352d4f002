using System.Collections.Concurrent;
using Hive.EndToEnd.Outages;
using Hive.EndToEnd.World;
using Hive.TestKit;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>Runs trials side by side on one cluster, whose machines have no route to the outside.</summary>
internal static class Trials
{
    public const int Machines = 2;

    public static async Task<Trial[]> RunAsync(
        IEnumerable<int> seeds, int atOnce, Pace pace, Action<string> say, CancellationToken cancellation)
    {
        Needs.Root();
        Needs.Program("busybox");
        await using Site site = await Site.StartAsync(machines: Machines);
        SiteCluster cluster = await site.StartClusterAsync([.. Enumerable.Range(1, Machines).Select(Site.Address)]);
        using var http = new HttpClient(Probe.Handler(place: site.Place(Site.Client))) { Timeout = pace.Call * 3 };
        var done = new ConcurrentBag<Trial>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(seeds, options, async (seed, stop) =>
        {
            var application = new Application(cluster.Client, seed, pace, stop);
            var trial = new Trial(seed, application, new Oracle(http, application, pace), pace, stop);
            if (pace.StartsBroken) await trial.RunFirstAsync(line => ShellAsync(site, cluster, line));
            else await trial.RunAsync(words => HiveAsync(site, cluster, words));
            done.Add(trial);
            say($"{trial}");
        });
        return [.. done.OrderBy(trial => trial.Seed)];
    }

    private static Task<ToolResult> ShellAsync(Site site, SiteCluster cluster, string line)
    {
        string script = $$"""profile=$1; hive() { "$0" --profile "$profile" "$@"; }; {{line}}""";
        return Tool.RunAsync("nsenter",
            [$"--net={site.Place(1)}", "sh", "-c", script, Tool.Hive, Path.Combine(cluster.Folder, "client.json")]);
    }

    private static Task<ToolResult> HiveAsync(Site site, SiteCluster cluster, string[] words) =>
        Tool.RunAsync("nsenter", [$"--net={site.Place(1)}", Tool.Hive, "--profile", Path.Combine(cluster.Folder, "client.json"), .. words]);
}
