using FsCheck;
using FsCheck.Fluent;
using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

/// <summary>A situation in a round.</summary>
/// <param name="Machine">The number of the machine that is hit, or <see cref="Plan.Leader"/>.</param>
/// <param name="Delay">The time between the round's begin and its own.</param>
public sealed record Act(Situation Situation, int Machine, TimeSpan Length, TimeSpan Delay = default)
{
    /// <summary>If set, it decides about the machine.</summary>
    public Role? Role { get; private init; }

    public Parts Parts { get; init; } = Parts.Both;

    private string Place => Role is { } role ? Roles.Name(role)
        : (Machine == Plan.Leader ? "leader" : $"machine {Machine}") + (Parts == Parts.Both ? "" : $", {Parts}");

    public static Act Against(Role role, Situation situation, TimeSpan length) =>
        new(situation, Plan.Leader, length) { Role = role, Parts = role == Suite.Role.Drone ? Parts.Drone : Parts.Queen };

    public override string ToString() => $"{Situation.Name} ({Place}, "
        + $"{Length.TotalSeconds:0} s{(Delay > TimeSpan.Zero ? $", after {Delay.TotalSeconds:0} s" : "")})";
}

/// <summary>Chooses the situations of rounds. Pure.</summary>
public static class Plan
{
    public const int Leader = 0;
    private const int MostActs = 3, LongestDelay = 15;

    /// <summary>The faults of the table. The first is the one that the others are compared with.</summary>
    internal static IEnumerable<OutageStep> Faults =>
        OutageStep.All.Where(step => step.Situation is MachineFault).OrderBy(step => step.Situation is not Situations.PowerOff);

    /// <summary>One to three situations that overlap. A round does not depend on earlier ones, so it can be repeated alone.</summary>
    /// <param name="isPair">Takes exactly two of the <see cref="Faults"/>.</param>
    internal static Round Draw(int seed, int round, Runtime runtime, bool isPair = false)
    {
        Gen<Round> rounds =
            from steps in Gen.Shuffle(isPair ? Faults : OutageStep.All.Where(step => step.Fits(runtime)))
            from count in isPair ? Gen.Constant(2) : Gen.Choose(1, steps[0].Situation.MayBeCombined ? MostActs : 1)
            from drawn in Draws.Together(steps.Where((step, place) => place == 0 || step.Situation.MayBeCombined).Take(count))
            select drawn;
        return Draws.Sample(rounds, seed, round);
    }

    /// <summary>Draws the machine and the length of a situation, and its delay unless it is the first of its round.</summary>
    internal static Act Cast(Situation situation, int seed, bool isFirst)
    {
        Gen<Act> acts =
            from machine in Gen.Choose(Leader, Rack.Size)
            from seconds in Gen.Choose(1, (int)situation.UsualLength.TotalSeconds * 3 / 2)
            from delay in Gen.Choose(0, LongestDelay)
            from parts in Gen.Elements(situation is MachineFault ? Enum.GetValues<Parts>() : [Parts.Both])
            select new Act(situation, machine, TimeSpan.FromSeconds(seconds), TimeSpan.FromSeconds(isFirst ? 0 : delay)) { Parts = parts };
        return Draws.Sample(acts, seed, 0);
    }
}
