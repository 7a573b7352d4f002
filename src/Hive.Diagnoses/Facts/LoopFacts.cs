namespace Hive.Diagnoses;

/// <summary>A background loop of a queen or drone that keeps failing.</summary>
public sealed record LoopFacts(ObjectName Owner, string Name, string Problem)
{
    private const string Rule = "loop-fails";

    public Vital Judge() => new(Rule, Severity.Warning, "its background work fails",
        $"the loop {Name} of {Owner.Name} keeps failing: {Problem}",
        "read the log on that machine, and remove the cause. Hive tries again by itself");
}
