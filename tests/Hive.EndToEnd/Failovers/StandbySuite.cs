using System.CommandLine;
using Hive.EndToEnd.Shop;
using Hive.EndToEnd.Suites;

namespace Hive.EndToEnd.Failovers;

internal sealed class StandbySuite() : SeededSuite("standby", "the shop on volumes with a standby, under faults and moves")
{
    private static readonly Option<int?> Count = SuiteOptions.Number("--count", "the number of steps: 50, unless there are --minutes");

    public override IReadOnlyList<Step> Steps => FailoverStep.All;

    public override string[] Programs => [.. ShopBed.Programs, "btrfs"];

    public override Option[] Settings => [SuiteOptions.Runtime, SuiteOptions.NodeTimeout, SuiteOptions.Patient];

    public override Option[] PlanOptions => [Count];

    public override double? UsualMinutes(SuiteCall call) => null;

    public override IEnumerable<Round> Plan(SuiteCall call) =>
        base.Plan(call).Take(call.Get(Count) ?? (call.HasMinutes ? int.MaxValue : 50));

    public override TestBed CreateBed(BedContext context) => new FailoverRun(context);
}
