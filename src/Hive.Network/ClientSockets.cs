using System.Net.Sockets;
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

    /// <summary>Descriptors for the 4,096 connections of the drone's own server, for DNS and for pods.</summary>
    private const int OfDrone = 6 << 10;

    private int _taken;

    /// <summary>Has its share of the descriptors of this process, and fewer on a machine with little memory.</summary>
    public static ClientSockets OfProcess { get; } =
        new((int)Math.Min(ShareOf(DescriptorBudget.Claim()), GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / MachineBytes));

    /// <summary>True near the limit, where new clients may be turned away.</summary>
    public bool IsBusy => Volatile.Read(ref _taken) > most / 4 * 3;

    /// <summary>Half of the descriptors, and up to three quarters if the drone keeps enough.</summary>
    public static long ShareOf(DescriptorBudget budget)
    {
        long shared = (long)budget.Api + budget.Etcd;
        return Math.Clamp(shared - OfDrone, shared / 2, shared * 3 / 4);
    }

    /// <summary>Runs work that holds sockets. Returns false, without running it, if they would pass the limit.</summary>
    public Task<bool> TryRunAsync(int sockets, Func<Task> work) => TryRunAsync(sockets, most, work);

    /// <summary>The same for a new client. It leaves an eighth free, so that connected clients still reach their pods.</summary>
    public Task<bool> TryAdmitAsync(int sockets, Func<Task> work) => TryRunAsync(sockets, most - Math.Max(1, most / 8), work);

    /// <summary>Opens a TCP socket that counts until it is disposed, also while it is idle in a pool.</summary>
    /// <exception cref="SocketException">The limit is reached.</exception>
    public Socket Open(AddressFamily family)
    {
        var socket = new CountedSocket(family, this);
        if (Volatile.Read(ref _taken) <= most) return socket;
        socket.Dispose();
        throw new SocketException((int)SocketError.TooManyOpenSockets);
    }

    private async Task<bool> TryRunAsync(int sockets, int limit, Func<Task> work)
    {
        try
        {
            if (Interlocked.Add(ref _taken, sockets) > limit) return false;
            await work();
            return true;
        }
        finally
        {
            Interlocked.Add(ref _taken, -sockets);
        }
    }

    private sealed class CountedSocket : Socket
    {
        private ClientSockets? _owner;

        public CountedSocket(AddressFamily family, ClientSockets owner) : base(family, SocketType.Stream, ProtocolType.Tcp)
        {
            _owner = owner;
            Interlocked.Increment(ref owner._taken);
        }

        protected override void Dispose(bool disposing)
        {
            base.Dispose(disposing);
            if (Interlocked.Exchange(ref _owner, null) is { } owner) Interlocked.Decrement(ref owner._taken);
        }
    }
}
