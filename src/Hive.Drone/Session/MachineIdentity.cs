namespace Hive.Drone.Session;

/// <summary>The facts by which the queens tell two machines with one name apart.</summary>
/// <param name="Hardware">The hardware address of the interface. Null if it has none.</param>
internal sealed record MachineIdentity(string BootId, string Address, string? Hardware);

/// <summary>What the drone's folder remembers of the queens' decisions, so that a copy stays idle without queens.</summary>
/// <param name="RefusedFor">The UID of the Node for which this machine was refused. Null if it was not.</param>
/// <param name="Hardware">The hardware with which this folder had its last session.</param>
internal readonly record struct NameRecord(string? RefusedFor, string? Hardware)
{
    /// <summary>True from the news of the node's removal until the machine has joined again and knows its present pods.</summary>
    public bool IsRemoved { get; init; }
}
