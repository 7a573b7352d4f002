using System.CommandLine;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Holdings;

internal sealed record YearStep(string Name, Func<YearsRun, Random, Task> RunAsync) : Step(Name)
{
    public static YearStep RestartQueen { get; } =
        new("restart-queen", (run, _) => run.Chores.RestartAsync(Trouble.QueenStopped)) { IsDrawn = false };

    /// <summary>These run once, before all others.</summary>
    public static IReadOnlyList<YearStep> First { get; } =
    [
        new("confined-editor", (run, _) => run.Shortages.LeaveFinishedPodsAsync(run.TakeCensusAsync)) { IsDrawn = false },
        new("no-free-address", (run, _) => run.Shortages.TakeAllAddressesAsync()) { IsDrawn = false },
        new("renew-authority", (run, _) => run.Chores.RenewAuthorityAsync()) { IsDrawn = false },
    ];

    public static IReadOnlyList<YearStep> All { get; } =
    [
        .. First,
        new("short-pods", (run, _) => run.Chores.RunShortPodsAsync(run.PodsOfStep)),
        new("scratch-volumes", (run, _) => run.Chores.UseScratchVolumesAsync()),
        new("release", (run, random) => run.Chores.ReleaseAsync(random)),
        new("namespace", (run, _) => run.Chores.UseNamespaceAsync()),
        new("backup", (run, _) => run.Chores.BackUpAsync()),
        new("restart-drone", (run, _) => run.RestartDroneAsync()),
        new("kill-drone-in-removal", (run, _) => run.Chores.KillDroneInRemovalAsync()),
        RestartQueen,
    ];
}

internal sealed class YearsSuite() : SeededSuite("years", "ten years of one small machine, which must hold no more at their end")
{
    public const int UsualPasses = 40;

    public static readonly Option<int?> Pods = SuiteOptions.Number("--pods", "the pods of the step short-pods: 250");
    public static readonly Option<int?> Staying = SuiteOptions.Number("--staying", "the first finished pods, which stay: 1000", least: 0);
    private static readonly Option<int?> Passes = SuiteOptions.Number("--passes", $"how often each step runs: {UsualPasses}");

    public override IReadOnlyList<Step> Steps => YearStep.All;

    public override string[] Programs => ["runc", "restic"];

    public override Option[] Settings => [SuiteOptions.Runtime, Pods, Staying];

    public override Option[] PlanOptions => [Passes];

    public override double? UsualMinutes(SuiteCall call) => null;

    /// <summary>The queen restarts only in the first quarter, because a restart would hide a growth of its memory.</summary>
    public override IEnumerable<Round> Plan(SuiteCall call)
    {
        int passes = call.Get(Passes) ?? UsualPasses;
        IEnumerable<Round[]> drawn = Draws.InTurn(call.DrawnSteps, call.Seed).Chunk(call.DrawnSteps.Length).Take(passes);
        Round RoundOf(YearStep step) => new(new Move(step, call.Seed));

        Round restart = RoundOf(YearStep.RestartQueen);
        IEnumerable<Round> later = drawn.SelectMany((pass, number) => number < passes / 4 ? pass.Append(restart) : pass);
        return YearStep.First.Select(RoundOf).Concat(later);
    }

    public override TestBed CreateBed(BedContext context) => new YearsRun(context);
}
