using Hive.Simulation.Failovers;
using Hive.Simulation.Pods;
using Hive.Simulation.Pods.Drones;
using Hive.Simulation.Returns;
using Hive.Simulation.World;

namespace Hive.Simulation.WholeMachines;

/// <summary>The first drone shares its machine with the first member, and so on. Both go back at one moment.</summary>
internal sealed class DronesOfMachines(PodsWorld world, SimRandom random) : IMachineGuests
{
    private readonly RemovalNemesis _removals = new(world, random.Fork());

    public IGuestSnapshots TakeSnapshots() => new Snapshots(this, [.. world.Drones.Select(drone => new MachineCopy(drone, world))]);

    public void SwitchOff(MemberId machine) => DroneOn(machine)?.PowerOff();

    public void SwitchOn(MemberId machine) => DroneOn(machine)?.Start();

    public void Remove(MemberId machine)
    {
        if (DroneOn(machine) is { } drone) _removals.Remove(drone, random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(40)));
    }

    /// <summary>Returns null if the machine has only a queen.</summary>
    private SimDrone? DroneOn(MemberId machine)
    {
        int number = (int)machine.Value - 1;
        return number < world.Plan.Drones && world.Machines[number] is { IsRetired: false } drone ? drone : null;
    }

    private sealed class Snapshots(DronesOfMachines drones, MachineCopy[] copies) : IGuestSnapshots
    {
        public void Restore(MemberId machine, bool hasMemory)
        {
            if (copies.FirstOrDefault(copy => copy.Drone == drones.DroneOn(machine)) is not { } own) return;
            if (hasMemory && own.CanResume) own.Resume();
            else own.Restore();
        }
    }
}
