using System.Globalization;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary><c>./test troubles</c>: runs a trial for each seed, and prints how often <c>hive why</c> was right.</summary>
internal static class TroublesCommand
{
    private const int Misuse = 2;
    private const double NamedAtLeast = 0.95;

    private const string Usage = """
        usage: ./test troubles [--changes N] [--seed S]... [--at-once N] [--first]
          --changes  the number of changes from each --seed on (20)
          --seed     the seed of the first change (1)
          --at-once  the number of applications side by side (20)
          --first    the manifests have the change from the start
        It needs root and busybox. HIVE_PROGRAM names another program to test.
        """;

    public static async Task<int> RunAsync(string[] arguments, CancellationToken cancellation)
    {
        Pace pace = arguments.Contains("--first") ? Pace.Measured with { StartsBroken = true, AwaitsJobs = false } : Pace.Measured;
        ILookup<string, int> given = arguments.Where(word => word != "--first").Chunk(2).ToLookup(pair => pair[0],
            pair => int.TryParse(pair[^1], NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : 0);
        if (given.Any(option => option.Key is not ("--changes" or "--seed" or "--at-once") || option.Contains(0)))
        {
            await Console.Error.WriteLineAsync(Usage);
            return Misuse;
        }
        int changes = given["--changes"].LastOrDefault(20), atOnce = given["--at-once"].LastOrDefault(20);
        int[] seeds = [.. given["--seed"].DefaultIfEmpty(1).SelectMany(first => Enumerable.Range(first, changes)).Distinct()];
        Console.WriteLine($"{seeds.Length} changes, {atOnce} at once; each takes about three minutes");
        return Summarize(await Trials.RunAsync(seeds, atOnce, pace, Console.WriteLine, cancellation), pace);
    }

    private static int Summarize(Trial[] trials, Pace pace)
    {
        int Count(Miss miss) => trials.Count(trial => trial.Misses.ContainsKey(miss));
        int broken = trials.Count(trial => trial.Failure is not null), undos = trials.Count(trial => trial.HasUndo);
        int working = trials.Count(trial => trial.Failure is null && !trial.Misses.ContainsKey(Miss.NotRun));
        int reported = broken - Count(Miss.Unreported), named = reported - Count(Miss.Unnamed);
        Console.WriteLine();
        foreach (Trial trial in trials.Where(one => one.Misses.Count > 0)) Console.WriteLine(trial);
        if (pace.StartsBroken)
        {
            Console.WriteLine($"reported: {reported} of {broken} failures; called mended: {Count(Miss.FalseRepair)}");
            Console.WriteLine($"printed commands run: {trials.Sum(trial => trial.Typed)}; seeds with a bad one: {Count(Miss.BadRemedy)}");
        }
        else
        {
            Console.WriteLine($"reported within {Pace.Measured.Report.TotalSeconds} s: {reported} of {broken} failures");
            Console.WriteLine($"right change named: {named} of {broken}; undos that mend: {undos - Count(Miss.BadUndo)} of {undos}; "
                + $"repairs blamed: {Count(Miss.RepairBlamed)}");
            Console.WriteLine($"red while all works: {Count(Miss.FalseAlarm)} of {working}; not judged: {Count(Miss.NotRun)}");
        }
        int failed = trials.Count(trial => trial.Misses.Keys.Any(miss => miss != Miss.Unnamed || named < NamedAtLeast * broken));
        Console.WriteLine($"{trials.Length - failed} passed, {failed} failed, 0 skipped");
        return failed == 0 ? 0 : 1;
    }
}
