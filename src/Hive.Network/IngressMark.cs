using System.Net.Sockets;

namespace Hive.Network;

/// <summary>
/// The mark of sockets whose packets leave the node from <see cref="Objects.IngressPeer.AddressIn"/>.
/// No interface has that address, so the kernel never chooses it for other traffic.
/// </summary>
internal static class IngressMark
{
    public const string Text = "0x00200000";
    private const int SocketLevel = 1, MarkOption = 36;

    /// <exception cref="SocketException">The process may not configure networks.</exception>
    public static void Set(Socket socket, string mark = Text) =>
        socket.SetRawSocketOption(SocketLevel, MarkOption, BitConverter.GetBytes(Convert.ToInt32(mark, 16)));
}
