using System.Net;
using System.Net.Sockets;
using Hive.EndToEnd.World;
using Xunit;

namespace Hive.Network.Tests;

public sealed class FreePortsTests
{
    [Fact]
    public void Reserved_port_is_not_given_out_again() => Assert.False(FreePorts.TryReserve(FreePorts.Take(1)[0]));

    [Fact]
    public void Server_can_listen_on_a_reserved_port()
    {
        var address = new IPEndPoint(IPAddress.Loopback, FreePorts.Take(1)[0]);
        using var server = new TcpListener(address);
        server.Start();
        using var client = new TcpClient();
        client.Connect(address);
        Assert.True(client.Connected);
    }
}
