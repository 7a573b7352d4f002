using System.CommandLine;
using Hive.EndToEnd.Shop;
using Hive.EndToEnd.Suites;

namespace Hive.EndToEnd.Failovers;

/// <param name="RunAsync">Gets the seed of the move.</param>
internal sealed record SecondFaultStep(string Name, Func<StandbyShop, int, Action<string>, Task> RunAsync) : Step(Name)
{
    /// <summary>The size of a file beside the database.</summary>
    public int BallastMebibytes { get; init; }
}

internal sealed class SecondFaultSuite() : SeededSuite("second-fault", "the shop on volumes with a standby, under faults that overlap")
{
    private static readonly Option<int?> Count = SuiteOptions.Number("--count", "the number of pairs: 50, unless there are --minutes");

    public override IReadOnlyList<Step> Steps { get; } =
    [
        new SecondFaultStep("pair", (shop, seed, say) => new FaultPair(shop, seed, say).RunAsync()),
        new SecondFaultStep("anti-affinity", (shop, _, _) => SpreadReplicas.RunAsync(shop)) { IsDrawn = false },
        new SecondFaultStep("rolling-reboot", (shop, _, say) => RollingReboot.RunAsync(shop, say))
        {
            IsDrawn = false,
            BallastMebibytes = RollingReboot.VolumeMebibytes,
        },
    ];

    public override string[] Programs => [.. ShopBed.Programs, "btrfs"];

    public override Option[] Settings => [SuiteOptions.Runtime, SuiteOptions.NodeTimeout];

    public override Option[] PlanOptions => [Count];

    public override double? UsualMinutes(SuiteCall call) => null;

    public override IEnumerable<Round> Plan(SuiteCall call) =>
        base.Plan(call).Take(call.Get(Count) ?? (call.HasMinutes ? int.MaxValue : 50));

    public override TestBed CreateBed(BedContext context)
    {
        IEnumerable<Round> named = context.Call.HasNamedSteps ? context.Call.Rounds : [];
        IEnumerable<int> ballasts = named.Select(round => ((SecondFaultStep)round.Moves[0].Step).BallastMebibytes);
        return new SecondFaultRun(context, ballasts.DefaultIfEmpty().Max());
    }
}
