using System.CommandLine;
using System.Diagnostics;

namespace Hive.DataModel;

/// <summary><c>./test data</c>: many seeds of the model.</summary>
internal static class Program
{
    private const int StepsOfASeed = 24;

    /// <summary>Returns the commands that have succeeded, and disposes the world.</summary>
    public static async Task<List<Op>> RunSeedAsync(IWorld world, int seed)
    {
        await using IWorld owned = world;
        var run = new ModelRun(world);
        try
        {
            await run.RunAsync(Step.Generate(seed, StepsOfASeed));
            return run.Successes;
        }
        catch (BrokenPromiseException broken)
        {
            throw new BrokenPromiseException($"seed {seed}: {broken.Message}");
        }
    }

    private static Task<int> Main(string[] arguments)
    {
        var first = new Option<int>("--seed") { Description = "The first seed", DefaultValueFactory = _ => 1 };
        var count = new Option<int>("--seeds") { Description = "How many seeds at most", DefaultValueFactory = _ => 10_000 };
        var minutes = new Option<double>("--minutes") { Description = "Begin no seed after this time", DefaultValueFactory = _ => 60 };
        var processes = new Option<bool>("--processes") { Description = "Use real processes. Needs root and restic" };
        var from = new Option<string?>("--from") { Description = "An earlier release's program, which begins the odd seeds" };
        var command = new RootCommand("Runs the model test of users' data") { first, count, minutes, processes, from };
        command.SetAction(async (parsed, cancellation) =>
        {
            (long start, int passed, int failed, List<Op> successes) = (Stopwatch.GetTimestamp(), 0, 0, []);
            bool isReal = parsed.GetValue(processes) || parsed.GetValue(from) is not null;
            foreach (int seed in Enumerable.Range(parsed.GetValue(first), parsed.GetValue(count)))
            {
                if (cancellation.IsCancellationRequested || Stopwatch.GetElapsedTime(start).TotalMinutes > parsed.GetValue(minutes)) break;
                if (isReal || seed % 1000 == 0) Console.WriteLine($"== seed {seed} begins");
                try
                {
                    IWorld world =
                        isReal ? await ProcessWorld.StartAsync(seed % 2 == 1 ? parsed.GetValue(from) : null) : new PlannedWorld();
                    successes.AddRange(await RunSeedAsync(world, seed));
                    passed++;
                }
                catch (BrokenPromiseException broken)
                {
                    Console.WriteLine(broken.Message);
                    failed++;
                }
            }
            IEnumerable<string> counts = successes.Order().CountBy(op => op).Select(one => $"{one.Value} {one.Key}");
            Console.WriteLine($"succeeded: {string.Join(", ", counts)}");
            Console.WriteLine($"{passed} passed, {failed} failed, 0 skipped");
            return failed == 0 && passed > 0 ? 0 : 1;
        });
        return command.Parse(arguments).InvokeAsync();
    }
}
