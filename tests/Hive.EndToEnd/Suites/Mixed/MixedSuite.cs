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

    public static Overlap OverlapOf(Step step) => ((MixableStep)step).Overlap;

    public override IEnumerable<Round> Plan(SuiteCall call)
    {
        Step[] faults = [.. call.DrawnSteps.Where(step => OverlapOf(step) == Overlap.IsTimedFault)];
        return Draws.Overlapping(call.DrawnSteps, step => OverlapOf(step) != Overlap.Never, faults, call.Seed);
    }

    /// <summary>Two steps that wait for the cluster could wait for each other, and the shop has only one owner.</summary>
    public override string? FindConflict(Round round)
    {
        Step[] steps = [.. round.Moves.Select(move => move.Step)];
        if (steps.FirstOrDefault(step => OverlapOf(step) == Overlap.Never) is { } lone) return $"{lone.Name} runs only alone";
        if (steps.Distinct().Count() < steps.Length) return "a step cannot overlap itself";
        int untimed = steps.Count(step => OverlapOf(step) == Overlap.WithTimedFaults);
        return untimed > 1 ? "a round can have only one step that is not a timed fault of the outages" : null;
    }

    public override TestBed CreateBed(BedContext context) => new MixedRun(context, _disturbances.Add);

    /// <summary>A step may fail beside a fault for a reason of its own, so the reader gets each such case.</summary>
    public override IEnumerable<string> Summary() => _disturbances;
}
