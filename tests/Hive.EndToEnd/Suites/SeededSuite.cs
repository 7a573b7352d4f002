using System.CommandLine;

namespace Hive.EndToEnd.Suites;

/// <summary>
/// The contract of suites: a name, needs, steps, and a cluster that plays and judges them. Each
/// top-level class that derives from this one is a suite. It is registered nowhere else. An instance
/// serves one run.
/// </summary>
internal abstract class SeededSuite(string name, string description)
{
    public static IEnumerable<SeededSuite> All => Types.Select(Create).OrderBy(suite => suite.Name, StringComparer.Ordinal);

    /// <summary>Tests nest their own suites, so nested classes are left out.</summary>
    public static IEnumerable<Type> Types =>
        typeof(SeededSuite).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(SeededSuite)) && !type.IsNested);

    public string Name => name;

    public string Description => description;

    public abstract IReadOnlyList<Step> Steps { get; }

    /// <summary>The programs and files that it needs beside those of its machines.</summary>
    public abstract string[] Programs { get; }

    public virtual bool NeedsRoot => true;

    /// <summary>Its options that change the cluster or the steps. The command that repeats a failure has them too.</summary>
    public virtual Option[] Settings => [];

    /// <summary>Its options that only choose the rounds.</summary>
    public virtual Option[] PlanOptions => [];

    /// <summary>Words that name a plan, and can stand in place of the steps.</summary>
    public virtual string[] Plans => [];

    /// <summary>The words that may follow the name of a step after a colon.</summary>
    public virtual string[] Variants => [];

    public virtual bool TakesSeveralSeeds => false;

    /// <summary>The seed of a run without <c>--seed</c>.</summary>
    public virtual int UsualSeed => 1;

    public static SeededSuite Create(Type type) => (SeededSuite)Activator.CreateInstance(type)!;

    /// <summary>The time of a run without <c>--minutes</c> and steps. Null if its plan has an end.</summary>
    public virtual double? UsualMinutes(SuiteCall call) => 10;

    /// <summary>The rounds of a run without steps. They need no end if the run has a time.</summary>
    /// <exception cref="FormatException">The options do not go together.</exception>
    public virtual IEnumerable<Round> Plan(SuiteCall call) => Draws.InTurn(call.DrawnSteps, call.Seed);

    /// <summary>The seed of a step that the caller has named without one.</summary>
    public virtual int? SeedOfNamed(SuiteCall call, int position) => call.Seed + position;

    /// <summary>Returns null if these two or more moves may overlap, and otherwise the reason.</summary>
    public virtual string? FindConflict(Round round) => $"the steps of {Name} do not overlap; use `suite mixed` for that";

    /// <summary>Returns a cluster that has not started yet.</summary>
    public abstract TestBed CreateBed(BedContext context);

    /// <summary>The lines that end the run's output, such as a table of costs.</summary>
    public virtual IEnumerable<string> Summary() => [];
}
