using Hive.EndToEnd.Suites;

namespace Hive.EndToEnd.Returns;

/// <summary>One way in which machines return from the past.</summary>
/// <param name="RunAsync">Ends when the machines are back. The <see cref="Judge"/> then follows Hive's advice.</param>
internal sealed record ReturnStep(string Name, Func<Stage, Task<Incident>> RunAsync) : Step(Name)
{
    public static IReadOnlyList<ReturnStep> All { get; } =
    [
        new("machine-1", stage => Snapshots.RestoreAsync(stage, stage.Rack.Machines[0])),
        new("machine-2", stage => Snapshots.RestoreAsync(stage, stage.Rack.Machines[1])),
        new("machine-3", stage => Snapshots.RestoreAsync(stage, stage.Rack.Machines[2])),
        new("primary", stage => Snapshots.RestoreAsync(stage, stage.Shop.Primary)),
        new("two", stage => Snapshots.RestoreAsync(stage, stage.Shop.Primary, stage.Shop.Third)),
        new("all", stage => Snapshots.RestoreAsync(stage, [.. stage.Rack.Machines])),
        new("founder", Snapshots.RestoreFounderAsync),
        new("remove", GivenUp.RemoveAsync),
        new("recover", stage => GivenUp.RecoverAsync(stage, newQueens: 0)),
        new("recover-and-join", stage => GivenUp.RecoverAsync(stage, newQueens: 2)) { UsesUpCluster = true },
        new("rehearsal", Rehearsal.RunAsync) { UsesUpCluster = true },
    ];
}
