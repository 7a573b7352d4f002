using System.Globalization;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Suites;

/// <summary>
/// Plays the rounds of one call. After a failure it shortens the sequence that led to it, and goes on with
/// a new cluster. It ends if a cluster does not start.
/// </summary>
internal sealed class SuiteRun(SuiteCall call, string logs, Action<string> say, CancellationToken cancellation)
{
    private const int LongestTitle = 200;
    private int _clusters;

    /// <summary>The number of moves that have passed.</summary>
    public int Passed { get; private set; }

    /// <summary>The number of named moves that have not begun, because the time was over.</summary>
    public int Skipped { get; private set; }

    /// <summary>Each failure, with the command that repeats it.</summary>
    public List<(string Text, string Command)> Failures { get; } = [];

    /// <summary>Runs a suite as a test. Returns the number of moves.</summary>
    public static async Task<int> MustPassAsync(SeededSuite suite, string words, Action<string> say)
    {
        var call = SuiteCall.Parse(suite, words.Split(' '));
        var run = new SuiteRun(call, TestLogs.CreateFolder(UniqueName.Next(suite.Name)), say, CancellationToken.None);
        await run.RunAsync();
        Assert.True(run.Failures.Count == 0, string.Join('\n', run.Failures.Select(one => $"{one.Text}\nto repeat it: {one.Command}")));
        return run.Passed;
    }

    public async Task RunAsync()
    {
        if (call.Suite.NeedsRoot) Needs.Root();
        if (call.Suite.Programs.Length > 0) Needs.Installed(call.Suite.Programs);

        using IEnumerator<Round> rounds = RoundsInTime().GetEnumerator();
        while (rounds.MoveNext())
        {
            (Round[] played, Exception? failure) = await PlayOnNewClusterAsync(call.Suite, rounds, Count);
            if (failure is null) continue;
            if (played.Length == 0)
            {
                Failures.Add(($"the cluster does not start: {Explain(failure)}", call.CommandFor([rounds.Current])));
                return;
            }
            say($"to repeat it: {call.CommandFor(played)}");
            int index = Failures.Count;
            Failures.Add((Explain(failure), call.CommandFor(played)));
            Round[] shortest = await ShrinkAsync(played, failure);
            Failures[index] = Failures[index] with { Command = call.CommandFor(shortest) };
        }
    }

    /// <summary>Messages have numbers and names that differ between runs, so this compares the places that have thrown.</summary>
    private static bool IsSame(Exception first, Exception? second) =>
        first.GetType() == second?.GetType() && PlaceOf(first).SequenceEqual(PlaceOf(second));

    /// <summary>The frame that has thrown, and its callers. The frames that only run steps differ with the overlap.</summary>
    private static IEnumerable<string> PlaceOf(Exception failure)
    {
        string[] runners = [nameof(SuiteRun), nameof(MixedRun), nameof(MixableStep)];
        bool RunsSteps(string frame) => runners.Any(runner => frame.Contains($".{runner}.", StringComparison.Ordinal));
        return OwnFrames(failure).Where((frame, index) => index == 0 || !RunsSteps(frame));
    }

    /// <summary>A time-out on a starved machine may be no fault of Hive, so it names the load.</summary>
    private static string Explain(Exception failure) => failure switch
    {
        TimeoutException => $"{failure.Message}\n(load {ReadLoad()}, {Environment.ProcessorCount} CPUs)",
        InvalidOperationException or LostDataException or Xunit.Sdk.XunitException => $"{failure.Message}\n{FirstOwnFrame(failure)}",
        _ => $"{failure}",
    };

    private static string ReadLoad() => File.ReadAllText("/proc/loadavg").Split(' ')[0];

    private static string? FirstOwnFrame(Exception failure) => OwnFrames(failure).FirstOrDefault();

    private static IEnumerable<string> OwnFrames(Exception failure) =>
        (failure.StackTrace ?? "").Split('\n').Where(frame => frame.Contains(" Hive.EndToEnd.", StringComparison.Ordinal));

    /// <summary>The first round always begins.</summary>
    private IEnumerable<Round> RoundsInTime()
    {
        TimeSpan start = Period.Now;
        int begun = 0;
        foreach (Round round in call.Rounds)
        {
            if (begun > 0 && Period.Now - start >= call.Limit) break;
            begun++;
            yield return round;
        }
        if (call.HasNamedSteps) Skipped = call.Rounds.Skip(begun).Sum(round => round.Moves.Length);
    }

    private void Count(Round round, Shortfall[] shortfalls)
    {
        Passed += round.Moves.Length - shortfalls.Length;
        Failures.AddRange(shortfalls.Select(one => (one.Text, call.CommandFor([new Round(one.Move)]))));
    }

    private async Task<Round[]> ShrinkAsync(Round[] failing, Exception original)
    {
        var shrinker = new Shrinker(failing);
        TimeSpan start = Period.Now;
        while (shrinker.Candidate is { } candidate && Period.Now - start < call.ShrinkLimit)
        {
            say($"== shrinking: {Round.Write(candidate)}");
            using IEnumerator<Round> rounds = candidate.AsEnumerable().GetEnumerator();
            rounds.MoveNext();
            // Another instance keeps these tries out of the suite's summary.
            var suite = SeededSuite.Create(call.Suite.GetType());
            (Round[] played, Exception? failure) = await PlayOnNewClusterAsync(suite, rounds, (_, _) => { });
            shrinker.Report(hasFailed: IsSame(original, failure) && played.Length == candidate.Length);
        }
        return shrinker.Shortest;
    }

    /// <summary>Plays the current round and the next ones, until they end, one fails, or the cluster is used up.</summary>
    /// <returns>The rounds that have begun, and the failure of the last one.</returns>
    private async Task<(Round[] Played, Exception? Failure)> PlayOnNewClusterAsync(
        SeededSuite suite, IEnumerator<Round> rounds, Action<Round, Shortfall[]> count)
    {
        string folder = Path.Combine(logs, string.Create(CultureInfo.InvariantCulture, $"cluster-{++_clusters}"));
        TestBed bed = suite.CreateBed(new BedContext(call, folder, line => say($"   {line}"), cancellation));
        List<Round> played = [];
        try
        {
            await bed.StartAsync();
            do
            {
                played.Add(rounds.Current);
                count(rounds.Current, await PlayAsync(bed, rounds.Current, played.Count));
            }
            while (!rounds.Current.Moves.Any(move => move.Step.UsesUpCluster) && rounds.MoveNext());
            await bed.FinishAsync();
            await bed.TakeCensusAsync();
            return ([.. played], null);
        }
        catch (Exception failure) when (failure is not UnmetNeedException && !cancellation.IsCancellationRequested)
        {
            say($"FAILED: {Explain(failure)}");
            await bed.DescribeAsync();
            return ([.. played], failure);
        }
        finally
        {
            await RemoveAsync(bed, played);
        }
    }

    /// <summary>A cluster that cannot be removed is a further failure. It must not hide the earlier ones.</summary>
    private async Task RemoveAsync(TestBed bed, List<Round> played)
    {
        try
        {
            await bed.DisposeAsync();
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            Failures.Add(($"the cluster cannot be removed: {Explain(failure)}", call.CommandFor(played)));
        }
    }

    private async Task<Shortfall[]> PlayAsync(TestBed bed, Round round, int number)
    {
        cancellation.ThrowIfCancellationRequested();
        say($"== cluster {_clusters}, round {number}: {string.Concat($"{round}".Take(LongestTitle))}");
        Shortfall[] shortfalls = await bed.PlayAsync(round);
        foreach (Shortfall shortfall in shortfalls) say($"FAILED: {shortfall.Text}");
        return shortfalls;
    }
}
