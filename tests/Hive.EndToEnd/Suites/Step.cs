using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Suites;

/// <summary>One named thing that happens to a cluster. Each suite has its own kind of step, and a table of them.</summary>
internal abstract record Step(string Name)
{
    /// <summary>False if the step runs only by its name.</summary>
    public bool IsDrawn { get; init; } = true;

    /// <summary>True if the next step needs a new cluster.</summary>
    public bool UsesUpCluster { get; init; }

    /// <summary>A line for the help of its suite. Null if the name says enough.</summary>
    public virtual string? Description => null;

    /// <summary>Returns false if the step cannot run on machines with this runtime.</summary>
    public virtual bool Fits(Runtime runtime) => true;
}

/// <summary>One use of a step, written as <c>NAME[:VARIANT][@SEED]</c>.</summary>
/// <param name="Seed">Makes all choices of this use, such as its machine. So it stays the same when other moves are dropped.</param>
internal sealed record Move(Step Step, int? Seed = null, string? Variant = null)
{
    public override string ToString() => Step.Name + (Variant is null ? "" : $":{Variant}") + (Seed is null ? "" : $"@{Seed}");
}

/// <summary>Moves that overlap, written as <c>A+B</c>. The cluster is judged after each round.</summary>
internal sealed record Round(params Move[] Moves)
{
    /// <summary>Returns the value of <c>--steps</c> that plays these rounds.</summary>
    public static string Write(IEnumerable<Round> rounds) => string.Join(',', rounds);

    public override string ToString() => string.Join<Move>('+', Moves);
}
