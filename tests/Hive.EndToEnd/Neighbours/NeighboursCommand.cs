using System.CommandLine;
using Hive.EndToEnd.Outages;

namespace Hive.EndToEnd.Neighbours;

/// <summary><c>./test neighbours</c>.</summary>
internal static class NeighboursCommand
{
    private static readonly Option<int> First = new("--seed") { Description = "The first seed", DefaultValueFactory = _ => 1 };
    private static readonly Option<int> Count = new("--seeds") { Description = "The number of seeds", DefaultValueFactory = _ => 100 };
    private static readonly Option<int> Together = new("--together") { Description = "Seeds in one round", DefaultValueFactory = _ => 1 };
    private static readonly Option<int> Patience = new("--patience") { Description = "In seconds", DefaultValueFactory = _ => 30 };

    public static async Task<int> RunAsync(string[] arguments, CancellationToken cancellation)
    {
        var command = new RootCommand("Lets one namespace write seeded objects beside another") { First, Count, Together, Patience };
        command.SetAction(parsed => CountAsync(parsed, cancellation));
        var settings = new InvocationConfiguration { ProcessTerminationTimeout = null };
        return await command.Parse(arguments).InvokeAsync(settings, cancellation);
    }

    /// <summary>A failure may have broken the machine, so the next round gets a new one.</summary>
    private static async Task<int> CountAsync(ParseResult parsed, CancellationToken cancellation)
    {
        Needs.Root();
        var rounds = new Queue<int[]>(Enumerable.Range(parsed.GetValue(First), parsed.GetValue(Count)).Chunk(parsed.GetValue(Together)));
        int failed = 0;
        while (rounds.Count > 0)
        {
            await using Site site = await Site.StartAsync(isDualStack: true, machines: 1);
            SiteCluster cluster = await site.StartClusterAsync(Site.Address(1));
            await using var run = new NeighbourRun(site, cluster, TimeSpan.FromSeconds(parsed.GetValue(Patience)));
            await run.StartAsync();
            failed += await PlayUntilFailureAsync(run, rounds, cancellation);
        }
        Console.WriteLine($"{parsed.GetValue(Count) - failed} passed, {failed} failed, 0 skipped");
        return failed == 0 ? 0 : 1;
    }

    /// <summary>Returns the number of seeds in the round that has failed, or 0.</summary>
    private static async Task<int> PlayUntilFailureAsync(NeighbourRun run, Queue<int[]> rounds, CancellationToken cancellation)
    {
        while (rounds.TryDequeue(out int[]? seeds))
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                await run.PlayAsync(seeds);
                if (rounds.Count == 0) await run.CheckAlertAsync();
                if (rounds.Count % 20 == 0) Console.WriteLine($"up to seed {seeds[^1]}: {run.Accepted} objects on this machine");
            }
            catch (Exception broken) when (broken is TimeoutException or Xunit.Sdk.XunitException)
            {
                Console.WriteLine($"FAILED: --seed {seeds[0]} --seeds {seeds.Length} --together {seeds.Length}: {broken.Message}");
                return seeds.Length;
            }
        }
        return 0;
    }
}
