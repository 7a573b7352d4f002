using System.Net;
using System.Net.Sockets;
using Hive.TestKit;
using Xunit;

namespace Hive.Network.Tests;

public sealed class FreePortsTests
{
    [Fact]
    public void Reserved_port_is_not_given_out_again() => Assert.False(FreePorts.TryReserve(FreePorts.Take(1)[0]));

    [Fact]
    public async Task Server_can_listen_on_a_reserved_port()
    {
        var address = new IPEndPoint(IPAddress.Loopback, FreePorts.Take(1)[0]);
        await using var server = MockServer.Tcp(address);
        using var client = new TcpClient();
        await client.ConnectAsync(address);
        Assert.True(client.Connected);
    }
}
