using System.CommandLine;
using Hive.EndToEnd.Holdings;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>Runs a trial for each seed, and prints how often <c>hive why</c> was right.</summary>
internal sealed class TroubleSuite() : SeededSuite("troubles", "seeded changes break applications, and `hive why` must say so")
{
    private const double NamedAtLeast = 0.95;

    private static readonly Option<int?> Changes = SuiteOptions.Number("--changes", "the number of changes from each --seed on: 20");
    private static readonly Option<int?> AtOnce = SuiteOptions.Number("--at-once", "the number of applications side by side: 20");
    private static readonly Option<bool> First = new("--first") { Description = "the manifests have the change from the start" };

    private static readonly TrialStep Change = new("change", StartsBroken: false), Deploy = new("first-deployment", StartsBroken: true);

    public override IReadOnlyList<Step> Steps => [Change, Deploy];

    public override string[] Programs => ["busybox"];

    public override Option[] Settings => [AtOnce];

    public override Option[] PlanOptions => [Changes, First];

    public override bool TakesSeveralSeeds => true;

    public override double? UsualMinutes(SuiteCall call) => null;

    /// <summary>One round has all seeds. With a time, further rounds have the next ones.</summary>
    public override IEnumerable<Round> Plan(SuiteCall call)
    {
        int count = call.Get(Changes) ?? 20;
        TrialStep step = call.Get(First) ? Deploy : Change;
        IEnumerable<int> SeedsOf(int round) => call.Seeds.SelectMany(first => Enumerable.Range(first + (round * count), count)).Distinct();
        return Enumerable.Range(0, call.HasMinutes ? int.MaxValue : 1)
            .Select(round => new Round([.. SeedsOf(round).Select(seed => new Move(step, seed))]));
    }

    /// <summary>A seed names the namespace of its trial.</summary>
    public override string? FindConflict(Round round)
    {
        if (round.Moves.DistinctBy(move => move.Seed).Count() < round.Moves.Length) return "each trial of a round needs its own seed";
        return round.Moves.DistinctBy(move => move.Step).Count() > 1 ? "the trials of a round must be of one step" : null;
    }

    public override TestBed CreateBed(BedContext context) => new Bed(context);

    /// <summary>Prints the counts, and returns the trials that have failed.</summary>
    private static Trial[] Judge(Trial[] trials, Pace pace, Action<string> say)
    {
        int Count(Miss miss) => trials.Count(trial => trial.Misses.ContainsKey(miss));
        int broken = trials.Count(trial => trial.Failure is not null), undos = trials.Count(trial => trial.HasUndo);
        int working = trials.Count(trial => trial.Failure is null && !trial.Misses.ContainsKey(Miss.NotRun));
        int reported = broken - Count(Miss.Unreported), named = reported - Count(Miss.Unnamed);
        if (pace.StartsBroken)
        {
            say($"reported: {reported} of {broken} failures; called mended: {Count(Miss.FalseRepair)}");
            say($"printed commands run: {trials.Sum(trial => trial.Typed)}; seeds with a bad one: {Count(Miss.BadRemedy)}");
        }
        else
        {
            say($"reported within {pace.Report.TotalSeconds} s: {reported} of {broken} failures");
            say($"right change named: {named} of {broken}; undos that mend: {undos - Count(Miss.BadUndo)} of {undos}; "
                + $"repairs blamed: {Count(Miss.RepairBlamed)}");
            say($"red while all works: {Count(Miss.FalseAlarm)} of {working}; not judged: {Count(Miss.NotRun)}");
        }
        return [.. trials.Where(trial => trial.Misses.Keys.Any(miss => miss != Miss.Unnamed || named < NamedAtLeast * broken))];
    }

    /// <summary>Two machines without a route to the outside.</summary>
    private sealed class Bed(BedContext context) : TestBed
    {
        private Site? _site;
        private ClusterAccess _cluster = null!;

        public override async Task StartAsync()
        {
            _site = await Site.StartAsync(machines: Trials.Machines);
            _cluster = await Trials.StartClusterAsync(_site);
        }

        public override async Task<Shortfall[]> PlayAsync(Round round)
        {
            var step = (TrialStep)round.Moves[0].Step;
            Pace pace = Pace.Measured with { StartsBroken = step.StartsBroken, AwaitsJobs = !step.StartsBroken };
            int atOnce = context.Call.Get(AtOnce) ?? 20;
            context.Say($"{round.Moves.Length} changes, {atOnce} at once; each takes about three minutes");
            IEnumerable<int> seeds = round.Moves.Select(move => move.Seed!.Value);
            Trial[] trials = await Trials.RunAsync(_cluster, seeds, atOnce, pace, context.Say, context.Cancellation);
            return [.. Judge(trials, pace, context.Say).Select(trial => new Shortfall(new Move(step, trial.Seed), $"{trial}"))];
        }

        public override Task TakeCensusAsync() =>
            Census.MustBeCleanAsync(_cluster.Client, NodeHoldings.Of(_site!.Clusters.Single()), context.Cancellation);

        public override ValueTask DisposeAsync() => _site?.DisposeAsync() ?? ValueTask.CompletedTask;
    }
}
