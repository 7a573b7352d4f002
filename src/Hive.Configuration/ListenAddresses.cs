using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Hive.Platform;

namespace Hive.Configuration;

/// <summary>Checks the addresses on which a queen or drone will listen.</summary>
internal static class ListenAddresses
{
    /// <summary>
    /// Maximum time to wait for an address in use. Another process may be ending, or an outgoing
    /// connection may use the port.
    /// </summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private const string PortsOfTheKernel = "/proc/sys/net/ipv4/ip_local_port_range";
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until a member can listen on all of its addresses. Port 0 is always free.</summary>
    /// <exception cref="UsageException">An address is in use or does not belong to this machine.
    /// The message says which, and what to do.</exception>
    public static Task WaitUntilFreeAsync(string member, IEnumerable<string> addresses, TimeSpan timeout, CancellationToken cancellation) =>
        WaitUntilFreeAsync(member, addresses, "the cluster file", timeout, cancellation);

    /// <inheritdoc cref="WaitUntilFreeAsync(string, IEnumerable{string}, TimeSpan, CancellationToken)"/>
    /// <param name="source">Where the user has written the addresses.</param>
    public static async Task WaitUntilFreeAsync(
        string member, IEnumerable<string> addresses, string source, TimeSpan timeout, CancellationToken cancellation)
    {
        long start = Stopwatch.GetTimestamp();
        foreach (string address in addresses)
        {
            var endpoint = IPEndPoint.Parse(address);
            while (Try(endpoint) is { } problem)
            {
                if (problem != SocketError.AddressAlreadyInUse || Stopwatch.GetElapsedTime(start) > timeout)
                {
                    throw new UsageException(Explain(member, endpoint, problem, source));
                }
                await Task.Delay(Poll, TimeProvider.System, cancellation);
            }
        }
    }

    /// <summary>Null if this machine can listen on the address now.</summary>
    public static SocketError? Try(IPEndPoint endpoint)
    {
        if (endpoint.Port == 0) return null;
        using var probe = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        probe.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        try
        {
            probe.Bind(endpoint);
            probe.Listen(1);
            return null;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode;
        }
    }

    /// <summary>True if this machine has the address.</summary>
    public static bool IsOwn(IPAddress address)
    {
        try
        {
            using var probe = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            probe.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>True if the kernel may use the port for outgoing connections.</summary>
    public static bool IsOfKernel(int port)
    {
        (int first, int last) = KernelRange();
        return port >= first && port <= last;
    }

    private static string Explain(string member, IPEndPoint endpoint, SocketError problem, string source)
    {
        string cannot = $"{member} cannot listen on {endpoint}: ";
        return problem switch
        {
            SocketError.AddressAlreadyInUse => cannot
                + $"another program uses the port. {ShellCommand.Cite($"ss -ltnp sport = :{endpoint.Port}")} shows which one"
                + WhereKernelMayTakeIt(endpoint.Port, source),
            SocketError.AddressNotAvailable => cannot + "this machine does not have that address. `ip address` shows its addresses. "
                + $"If the address has changed, correct it in {source} and start again",
            SocketError.AccessDenied => cannot + $"only root can use ports below 1024. Choose a higher port in {source}",
            _ => cannot + problem,
        };
    }

    private static string WhereKernelMayTakeIt(int port, string source)
    {
        if (!IsOfKernel(port)) return "";
        (int first, int last) = KernelRange();
        return $". The kernel uses ports from {first} to {last} for outgoing connections, "
            + $"so any program can occupy this port for some time: choose a port below {first} in {source}";
    }

    private static (int First, int Last) KernelRange()
    {
        string[] range = File.Exists(PortsOfTheKernel) ? SystemFile.ReadText(PortsOfTheKernel)
            .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) : [];
        return range.Length == 2
            ? (int.Parse(range[0], CultureInfo.InvariantCulture), int.Parse(range[1], CultureInfo.InvariantCulture))
            : (0, -1);
    }
}
