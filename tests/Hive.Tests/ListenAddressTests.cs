using System.Net;
using System.Net.Sockets;
using Hive.Configuration;
using Hive.Context;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>Ports on which queens and drones listen.</summary>
public sealed class ListenAddressTests
{
    /// <summary>
    /// Higher ports are for Services (30000 to 32767) and for outgoing connections (from 32768).
    /// </summary>
    private const int FirstPortOfOthers = 30_000;

    [Fact]
    public void Default_ports_do_not_conflict_with_node_ports_or_outgoing_connections()
    {
        ClusterFile cluster = ClusterOption.Load(Path.Combine(Tool.Repository, "cluster.json"));

        IEnumerable<string> addresses = [.. cluster.Queens.SelectMany(q => q.Listens), .. cluster.Drones.Select(d => d.Listen)];

        Assert.All(addresses, address => Assert.InRange(IPEndPoint.Parse(address).Port, 1_024, FirstPortOfOthers - 1));
    }

    [Fact]
    public async Task Start_waits_for_a_port_that_is_free_again_soon()
    {
        string address = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        var holder = new TcpListener(IPEndPoint.Parse(address));
        holder.Start();

        Task waiting = ListenAddresses.WaitUntilFreeAsync("queen-1", [address], 2 * Poll.Limit, CancellationToken.None);
        Assert.False(waiting.IsCompleted);
        holder.Dispose();

        await waiting.WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task Used_port_is_reported_with_a_command_that_finds_its_process()
    {
        string address = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        using var holder = new TcpListener(IPEndPoint.Parse(address));
        holder.Start();

        UsageException refused = await Assert.ThrowsAsync<UsageException>(
            () => ListenAddresses.WaitUntilFreeAsync("queen-1", [address], TimeSpan.Zero, CancellationToken.None));

        Assert.Contains($"queen-1 cannot listen on {address}: another program uses the port", refused.Message, StringComparison.Ordinal);
        Assert.Contains("ss -ltnp", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Port_in_the_range_for_outgoing_connections_is_explained()
    {
        using var holder = new TcpListener(IPAddress.Loopback, 0);
        holder.Start();

        UsageException refused = await Assert.ThrowsAsync<UsageException>(
            () => ListenAddresses.WaitUntilFreeAsync("queen-1", [$"{holder.LocalEndpoint}"], TimeSpan.Zero, CancellationToken.None));

        Assert.Contains("for outgoing connections", refused.Message, StringComparison.Ordinal);
    }
}
