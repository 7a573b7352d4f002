using Hive.Platform;

namespace Hive.Network;

/// <summary>
/// Limits the sockets that the clients of Ingresses and of forwarded node ports hold in the drone. A drone
/// without a free descriptor ends. Thread-safe.
/// </summary>
internal sealed class ClientSockets(int most)
{
    private int _taken;

    /// <summary>Has about half of the descriptors of this process.</summary>
    public static ClientSockets OfProcess { get; } = new(DescriptorBudget.Claim().Api);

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
