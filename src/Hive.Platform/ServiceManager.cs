using System.Net.Sockets;
using System.Text;

namespace Hive.Platform;

/// <summary>Speaks to systemd, where it started this process as a service of <c>Type=notify</c>.</summary>
public static class ServiceManager
{
    private const string Address = "NOTIFY_SOCKET";

    /// <summary>Whether systemd waits for <see cref="SayReady"/>.</summary>
    public static bool Waits => Environment.GetEnvironmentVariable(Address) is { Length: > 0 };

    /// <summary>Where systemd listens, until <see cref="SayReady"/>. With @ begins a name outside of the file system.</summary>
    internal static UnixDomainSocketEndPoint? EndPoint =>
        Environment.GetEnvironmentVariable(Address) is { Length: > 0 } name ? new(name[0] == '@' ? '\0' + name[1..] : name) : null;

    /// <summary>Reports to systemd that the service is ready. Commands that wait for it, such as <c>systemctl restart</c>, then return.</summary>
    public static void SayReady()
    {
        if (EndPoint is not { } address) return;
        // Child processes must not report to systemd.
        Environment.SetEnvironmentVariable(Address, null);
        using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        socket.SendTo(Encoding.UTF8.GetBytes("READY=1"), address);
    }
}
