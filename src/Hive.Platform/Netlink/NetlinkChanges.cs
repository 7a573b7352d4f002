using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform.Netlink;

/// <summary>
/// Tells whether any program has changed an interface, an address or a route, or has deleted a
/// neighbour. If nothing has changed, a question costs one system call. Not thread-safe.
/// </summary>
internal sealed partial class NetlinkChanges : IDisposable
{
    private const int Netlink = 16, Raw = 3, CloseOnExec = 0x80000, NoWait = 0x800, TryAgain = 11;
    private const ushort NewNeighbour = 28;

    // Groups in linux/rtnetlink.h.
    private const int Links = 0x1, Neighbours = 0x4, Addresses = 0x10 | 0x100, Routes = 0x40 | 0x400;

    /// <summary>Maximum number of notifications that one question reads.</summary>
    private const int MostAtOnce = 4096;
    private readonly SafeFileHandle _socket;

    /// <exception cref="NetlinkException">The kernel refuses the subscription.</exception>
    public NetlinkChanges()
    {
        int socket = NetlinkSocket.Socket(Netlink, Raw | CloseOnExec | NoWait, NetlinkSocket.Route);
        if (socket < 0) throw NetlinkSocket.Failure("socket");
        _socket = new SafeFileHandle(socket, ownsHandle: true);
        if (Bind(_socket, [Netlink, 0, Links | Neighbours | Addresses | Routes], 3 * sizeof(int)) != 0) throw NetlinkSocket.Failure("bind");
    }

    /// <summary>True if there was a change since the last call, or if notifications were lost.</summary>
    public bool Any()
    {
        Span<byte> header = stackalloc byte[NetlinkMessage.HeaderBytes];
        bool any = false;
        for (int i = 0; i < MostAtOnce; i++)
        {
            bool isRead = NetlinkSocket.Read(_socket, header, (nuint)header.Length) > 0;
            if (!isRead && Marshal.GetLastPInvokeError() == TryAgain) return any;
            // The kernel reports each step of ARP as a new neighbour.
            any |= !isRead || MemoryMarshal.Read<ushort>(header[4..]) != NewNeighbour;
        }
        return true;
    }

    public void Dispose() => _socket.Dispose();

    [LibraryImport("libc", EntryPoint = "bind", SetLastError = true)]
    private static partial int Bind(SafeFileHandle socket, ReadOnlySpan<int> address, uint length);
}
