using System.CommandLine;
using Hive.EndToEnd.Suites;

namespace Hive.EndToEnd.Shop;

internal sealed class ShopSuite() : SeededSuite("shop", "the reference application, through what an owner does in a year")
{
    public static readonly Option<string> Servers = SuiteOptions.Program("--servers", "another hive for queens and drones");

    public override IReadOnlyList<Step> Steps => ShopStep.All;

    public override string[] Programs => ShopBed.Programs;

    public override Option[] Settings => [SuiteOptions.Runtime, SuiteOptions.NodeTimeout, SuiteOptions.Patient, Servers];

    public override TestBed CreateBed(BedContext context) => new ShopRun(context);
}
