using System.Net;
using System.Net.Sockets;

namespace Hive.Network.Sockets;

/// <summary>Asks the kernel which address a caller has dialled, before this machine translated it.</summary>
internal static class OriginalDestination
{
    private const int Option = 80, AnswerBytes = 16, AddressAt = 4, AddressBytes = 4;

    /// <summary>Returns null if the kernel tracks no connection of IPv4 for this socket.</summary>
    public static IPAddress? Find(Socket socket)
    {
        Span<byte> answer = stackalloc byte[AnswerBytes];
        try
        {
            socket.GetRawSocketOption((int)SocketOptionLevel.IP, Option, answer);
            return new IPAddress(answer.Slice(AddressAt, AddressBytes));
        }
        catch (Exception unknown) when (unknown is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }
}
