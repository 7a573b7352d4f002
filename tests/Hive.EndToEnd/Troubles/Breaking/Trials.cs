using System.Collections.Concurrent;
using Hive.EndToEnd.Suites;
using Hive.TestKit;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>Runs trials side by side on one cluster, whose machines have no route to the outside.</summary>
internal static class Trials
{
    public const int Machines = 2;

    public static async Task<ClusterAccess> StartClusterAsync(Site site) =>
        ClusterAccess.Of(site, await site.StartClusterAsync([.. Enumerable.Range(1, Machines).Select(Site.Address)]));

    public static async Task<Trial[]> RunAsync(
        ClusterAccess cluster, IEnumerable<int> seeds, int atOnce, Pace pace, Action<string> say, CancellationToken cancellation)
    {
        Needs.Program("busybox");
        using var http = new HttpClient(Probe.Handler(place: cluster.Site.Place(Site.Client))) { Timeout = pace.Call * 3 };
        var done = new ConcurrentBag<Trial>();
        var options = new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(seeds, options, async (seed, stop) =>
        {
            var application = new Application(cluster.Client, seed, pace, stop);
            var trial = new Trial(seed, application, new Oracle(http, application, pace), pace, stop);
            await (pace.StartsBroken ? trial.RunFirstAsync(cluster.ShellAsync) : trial.RunAsync(cluster.HiveAsync));
            done.Add(trial);
            say($"{trial}");
        });
        return [.. done.OrderBy(trial => trial.Seed)];
    }
}
