using System.CommandLine;

namespace Hive.EndToEnd.Suites;

/// <summary>Has each <see cref="MixableStep"/> of the other suites, named <c>SUITE/STEP</c>.</summary>
internal sealed class MixedSuite() : SeededSuite("mixed", "the steps of the other suites on one cluster, also before a fault has healed")
{
    private readonly SeededSuite[] _sources =
    [
        .. Types.Where(type => type != typeof(MixedSuite)).Select(Create)
            .Where(suite => suite.Steps.Any(step => step is MixableStep)).OrderBy(suite => suite.Name, StringComparer.Ordinal),
    ];

    private readonly List<string> _disturbances = [];

    public override IReadOnlyList<Step> Steps => field ??=
    [
        .. from suite in _sources
           from step in suite.Steps.OfType<MixableStep>()
           select step with { Name = $"{suite.Name}/{step.Name}", IsDrawn = true },
    ];

    public override string[] Programs => [.. _sources.SelectMany(suite => suite.Programs).Distinct()];

    public override Option[] Settings => [SuiteOptions.Runtime, SuiteOptions.NodeTimeout];

    public static Company CompanyOf(Step step) => ((MixableStep)step).Company;

    public override IEnumerable<Round> Plan(SuiteCall call)
    {
        Step[] faults = [.. call.DrawnSteps.Where(step => CompanyOf(step) == Company.Any)];
        return Draws.Overlapping(call.DrawnSteps, step => CompanyOf(step) != Company.None, faults, call.Seed);
    }

    /// <summary>Two steps that wait for the cluster could wait for each other, and the shop has only one owner.</summary>
    public override string? FindConflict(Round round)
    {
        Step[] steps = [.. round.Moves.Select(move => move.Step)];
        if (steps.FirstOrDefault(step => CompanyOf(step) == Company.None) is { } lone) return $"{lone.Name} runs only alone";
        if (steps.Distinct().Count() < steps.Length) return "a step cannot overlap itself";
        return steps.Count(step => CompanyOf(step) == Company.Faults) > 1 ? "all but one of these must be steps of the outages" : null;
    }

    public override TestBed CreateBed(BedContext context) => new MixedRun(context, _disturbances.Add);

    /// <summary>A step may fail beside a fault for a reason of its own, so the reader gets each such case.</summary>
    public override IEnumerable<string> Summary() => _disturbances;
}
