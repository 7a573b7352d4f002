using Hive.Platform;

namespace Hive.Network;

/// <summary>
/// Limits the sockets that the clients of Ingresses and of forwarded node ports hold in the drone. A drone
/// without a free descriptor ends. Thread-safe.
/// </summary>
internal sealed class ClientSockets(int most)
{
    /// <summary>The memory of the machine for each socket. A busy one holds up to half of that.</summary>
    private const int MachineBytes = 128 << 10;

    private int _taken;

    /// <summary>Has about half of the descriptors of this process, and fewer on a machine with little memory.</summary>
    public static ClientSockets OfProcess { get; } =
        new((int)Math.Min(DescriptorBudget.Claim().Api, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / MachineBytes));

    /// <summary>Runs work that holds sockets. Returns false, without running it, if they would pass the limit.</summary>
    public async Task<bool> TryRunAsync(int sockets, Func<Task> work)
    {
        try
        {
            if (Interlocked.Add(ref _taken, sockets) > most) return false;
            await work();
            return true;
        }
        finally
        {
            Interlocked.Add(ref _taken, -sockets);
        }
    }
}
