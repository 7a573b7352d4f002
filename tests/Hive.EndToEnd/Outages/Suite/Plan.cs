namespace Hive.EndToEnd.Outages.Suite;

/// <summary>A situation in a round.</summary>
/// <param name="Machine">The number of the machine that is hit, or <see cref="Plan.Leader"/>.</param>
/// <param name="Delay">The time between the round's begin and its own.</param>
public sealed record Act(Situation Situation, int Machine, TimeSpan Length, TimeSpan Delay = default)
{
    public override string ToString() => $"{Situation.Name} ({(Machine == Plan.Leader ? "leader" : $"machine {Machine}")}, "
        + $"{Length.TotalSeconds:0} s{(Delay > TimeSpan.Zero ? $", after {Delay.TotalSeconds:0} s" : "")})";
}

/// <summary>Chooses the situations of rounds. Pure.</summary>
public static class Plan
{
    public const int Leader = 0;
    private const int MostActs = 3, LongestDelay = 15;

    public static IEnumerable<Situation> Possible(Runtime runtime) =>
        Situation.All.Where(situation => runtime != Runtime.Process || !situation.NeedsEngine);

    /// <summary>One to three situations that overlap. A round does not depend on earlier ones, so it can be repeated alone.</summary>
    public static Act[] Draw(int seed, int round, Runtime runtime)
    {
        // Generators with neighbouring seeds begin with similar numbers.
        var random = new Random(BitConverter.ToInt32(System.Security.Cryptography.SHA256.HashData(
            [.. BitConverter.GetBytes(seed), .. BitConverter.GetBytes(round)])));
        Situation[] situations = [.. Possible(runtime)];
        random.Shuffle(situations);
        int count = situations[0].MayBeCombined ? random.Next(1, MostActs + 1) : 1;
        Act Cast(Situation situation, int place) => new(situation, random.Next(Rack.Size + 1),
            TimeSpan.FromSeconds(random.Next(1, (int)situation.UsualLength.TotalSeconds * 3 / 2 + 1)),
            TimeSpan.FromSeconds(place == 0 ? 0 : random.Next(LongestDelay + 1)));
        return [.. situations.Where((situation, place) => place == 0 || situation.MayBeCombined).Take(count).Select(Cast)];
    }
}
