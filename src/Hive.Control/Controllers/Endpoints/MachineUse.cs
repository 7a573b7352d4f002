namespace Hive.Control.Controllers;

/// <summary>What the cluster file takes of the machines' network. No load balancer gets it.</summary>
/// <param name="Ports">The TCP ports of queens and drones.</param>
/// <param name="Addresses">The shared address of the API, if there is one.</param>
public sealed record MachineUse(IReadOnlyList<int> Ports, IReadOnlyList<string> Addresses)
{
    public static MachineUse None { get; } = new([], []);
}
