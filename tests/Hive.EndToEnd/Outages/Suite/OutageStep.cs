using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>A <see cref="Situation"/> as a step.</summary>
internal sealed record OutageStep(Situation Situation) : MixableStep(Situation.Name)
{
    /// <summary>In the mixed suite, the next step must be able to begin before this fault has healed.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromSeconds(5);

    public static IReadOnlyList<OutageStep> All { get; } =
        [.. Situation.All.Select(one => new OutageStep(one) { Overlap = one.MayBeCombined ? Overlap.IsTimedFault : Overlap.Never })];

    public override string Description => $"{Situation.UsualLength.TotalSeconds,3} s  {Situation.Description}";

    public override bool MayFailOrders => true;

    public override bool Fits(Runtime runtime) => runtime != Runtime.Process || !Situation.NeedsEngine;

    public override async Task MixAsync(Turn turn)
    {
        Act act = Plan.Cast(Situation, turn.Seed, isFirst: true);
        act = act with { Length = act.Length > Shortest ? act.Length : Shortest };
        turn.Say($"{act}");
        // An earlier fault may have left no leader.
        Machine leader = turn.Rack.Machines[(await turn.Rack.View.LeaderAsync() ?? 1) - 1];
        Machine hit = act.Machine == Plan.Leader ? leader : turn.Rack.Machines[act.Machine - 1];
        await Situation.RunAsync(new Scene(turn.Rack, hit, leader, act.Length, turn.Say, turn.Cancellation) { Parts = act.Parts });
    }

    /// <summary>A situation ends its own troubles, and the cluster must recover without a command.</summary>
    protected override Task HealAsync(Turn turn) => Task.CompletedTask;
}
