using System.Net.Sockets;

namespace Hive.Network.Encryption;

/// <summary>
/// The mark of packets to another node's own address that belong into the tunnel although no pod has sent
/// them. It has no effect while the network is not encrypted.
/// </summary>
internal static class TunnelMark
{
    public const string Text = "0x00100000";
    private static volatile bool _isRefused;

    /// <summary>A process that may not mark sockets has no tunnel either.</summary>
    public static void TrySet(Socket socket)
    {
        try
        {
            if (!_isRefused) IngressMark.Set(socket, Text);
        }
        catch (SocketException)
        {
            _isRefused = true;
        }
    }
}
