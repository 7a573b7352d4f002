namespace Hive.Simulation.Returns;

/// <summary>What shares a machine with a queen. The machine is named by the id of its member.</summary>
internal interface IMachineGuests
{
    IGuestSnapshots TakeSnapshots();

    void SwitchOff(MemberId machine);

    void SwitchOn(MemberId machine);

    /// <summary>The owner gives up a machine that is off.</summary>
    void Remove(MemberId machine);
}

/// <summary>The guests of all machines at one moment.</summary>
internal interface IGuestSnapshots
{
    void Restore(MemberId machine, bool hasMemory);
}
