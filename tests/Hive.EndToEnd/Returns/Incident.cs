using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Returns;

/// <summary>What a step has done to the machines. The <see cref="Judge"/> derives from it what may be lost.</summary>
/// <param name="At">When the machines lost their power.</param>
internal sealed record Incident(TimeSpan At)
{
    /// <summary>The machines whose disks went back.</summary>
    public IReadOnlyList<Machine> Restored { get; init; } = [];

    /// <summary>The machines whose queens are no members any more.</summary>
    public IReadOnlyList<Machine> GivenUp { get; init; } = [];

    /// <summary>The orders from this time on may be lost. Null if none may.</summary>
    public TimeSpan? OrdersAtRiskFrom { get; init; }

    /// <summary>What the owner does after the verdict. It may lose nothing, and is judged too.</summary>
    public Func<Task>? AfterwardsAsync { get; init; }
}
