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

    public static IEnumerable<Situation> Possible(Runtime runtime) =>
        Situation.All.Where(situation => runtime != Runtime.Process || !situation.NeedsEngine);

    /// <summary>The faults of the table. The first is the one that the others are compared with.</summary>
    public static IEnumerable<Situation> Faults => Situation.All.OfType<MachineFault>().OrderBy(fault => fault is not Situations.PowerOff);

    /// <summary>One to three situations that overlap. A round does not depend on earlier ones, so it can be repeated alone.</summary>
    /// <param name="isPair">Takes exactly two of the <see cref="Faults"/>.</param>
    public static Act[] Draw(int seed, int round, Runtime runtime, bool isPair = false)
    {
        // Generators with neighbouring seeds begin with similar numbers.
        var random = new Random(BitConverter.ToInt32(System.Security.Cryptography.SHA256.HashData(
            [.. BitConverter.GetBytes(seed), .. BitConverter.GetBytes(round)])));
        Situation[] situations = [.. isPair ? Faults : Possible(runtime)];
        random.Shuffle(situations);
        int count = isPair ? 2 : situations[0].MayBeCombined ? random.Next(1, MostActs + 1) : 1;
        Act Cast(Situation situation, int place) => new(situation, random.Next(Rack.Size + 1),
            TimeSpan.FromSeconds(random.Next(1, (int)situation.UsualLength.TotalSeconds * 3 / 2 + 1)),
            TimeSpan.FromSeconds(place == 0 ? 0 : random.Next(LongestDelay + 1)))
        {
            Parts = situation is MachineFault ? random.GetItems(Enum.GetValues<Parts>(), 1)[0] : Parts.Both,
        };
        return [.. situations.Where((situation, place) => place == 0 || situation.MayBeCombined).Take(count).Select(Cast)];
    }
}
