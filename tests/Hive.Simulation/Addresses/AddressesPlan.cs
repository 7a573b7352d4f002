using Hive.Simulation.World;

namespace Hive.Simulation.Addresses;

/// <summary>The choices of one seed for the scenario "addresses".</summary>
/// <param name="LostPerMille">How many packets of ARP are lost while the faults last.</param>
/// <param name="HasStranger">True if a machine outside the cluster has the address at first.</param>
internal sealed record AddressesPlan(int Machines, int LostPerMille, bool HasStranger, TimeSpan NodeTimeout, TimeSpan Length) : IPlan
{
    public Faults Faults => Faults.None;

    public static AddressesPlan Draw(RunOptions options, SimRandom random)
    {
        TimeSpan length = TimeSpan.FromSeconds(random.Between(60, 400));
        return new(
            Machines: random.Between(2, 6),
            LostPerMille: random.Pick([0, 20, 200, 500]),
            HasStranger: random.OneIn(4),
            NodeTimeout: TimeSpan.FromSeconds(random.Pick([4, 15])),
            options.Length ?? length);
    }
}
