using System.CommandLine;
using Hive.EndToEnd.Shop;
using Hive.EndToEnd.Suites;

namespace Hive.EndToEnd.Returns;

/// <summary>Its machines have systemd, and the owner types on them. So its steps are not in the mixed suite.</summary>
internal sealed class ReturnSuite() : SeededSuite("returns", "the shop on installed machines that return from the past")
{
    public override IReadOnlyList<Step> Steps => ReturnStep.All;

    public override string[] Programs => [.. ShopBed.Programs, "btrfs"];

    public override Option[] Settings => [SuiteOptions.NodeTimeout];

    public override double? UsualMinutes(SuiteCall call) => null;

    /// <summary>Each step once, in the order of the table unless there is a seed. With a time, the steps repeat.</summary>
    public override IEnumerable<Round> Plan(SuiteCall call)
    {
        if (call.HasMinutes) return base.Plan(call);
        return call.Has(SuiteOptions.Seed) ? base.Plan(call).Take(Steps.Count) : Steps.Select(step => new Round(new Move(step)));
    }

    public override TestBed CreateBed(BedContext context) => new ReturnRun(context);
}
