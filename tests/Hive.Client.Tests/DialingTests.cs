using System.Net;
using System.Net.Sockets;
using Hive.Client.Connections;
using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.Client.Tests;

/// <summary>Connections to processes and machines that die.</summary>
public sealed class DialingTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Queen_that_dies_during_a_connect_gives_a_result_and_no_exception()
    {
        const int Calls = 2_000;
        await using var listener = MockServer.Tcp(ResetAsync);
        using QueenPool pool = PoolFor(listener);
        for (int call = 0; call < Calls; call++) Assert.Equal(Fate.NotDone, (await GetAsync(pool)).Fate);
    }

    /// <summary>The server accepts the connections, and nothing answers the TLS handshakes.</summary>
    [Fact]
    public async Task Requests_that_wait_for_the_same_connection_fail_together()
    {
        await using var listener = MockServer.Tcp();
        using QueenPool pool = PoolFor(listener);

        PoolResult[] results = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => GetAsync(pool)));

        Assert.All(results, result => Assert.Equal(Fate.NotDone, result.Fate));
        // Connections are accepted in order, so all earlier ones are counted when this one arrives.
        using var last = new TcpClient(AddressFamily.InterNetwork);
        await last.ConnectAsync(listener.Address);
        Socket accepted;
        do accepted = await listener.NextAsync();
        while (!accepted.RemoteEndPoint!.Equals(last.Client.LocalEndPoint));
        Assert.True(listener.Accepted == 2, "a request waited for a connection of its own");
    }

    [Fact]
    public async Task Queen_that_returns_is_connected_by_the_next_request()
    {
        await using var listener = MockServer.Tcp();
        using QueenPool pool = PoolFor(listener);
        Task<PoolResult> failing = GetAsync(pool);
        (await listener.NextAsync()).Dispose();
        Assert.Equal(Fate.NotDone, (await failing).Fate);

        Task<PoolResult> next = GetAsync(pool);

        using (Socket connected = await listener.NextAsync()) Assert.True(connected.Connected);
        await next;
    }

    /// <summary>The other machine is a network namespace whose link goes down. Needs root.</summary>
    [Fact]
    public async Task Connection_that_is_only_read_ends_when_the_other_machine_loses_its_power()
    {
        string id = $"client-{Path.GetRandomFileName()[..5]}", here = $"{id}-here", there = $"{id}-there";
        try
        {
            foreach (string command in new[]
            {
                $"netns add {here}", $"netns add {there}", $"-n {here} link add wire type veth peer name wire netns {there}",
                $"-n {here} addr add 10.217.6.1/24 dev wire", $"-n {here} link set wire up",
                $"-n {there} addr add 10.217.6.2/24 dev wire", $"-n {there} link set wire up",
            })
            {
                (await Tool.RunAsync("ip", command.Split(' '))).Must();
            }
            MockServer? listener = null;
            Socket? socket = null;
            Assert.Equal("", Inside.Run($"/run/netns/{there}", () =>
            {
                listener = MockServer.Tcp(new IPEndPoint(IPAddress.Any, 0));
                return "";
            }));
            Assert.Equal("", Inside.Run($"/run/netns/{here}", () =>
            {
                socket = Dialing.CreateSocket();
                return "";
            }));
            await using (listener)
            {
                var to = new IPEndPoint(IPAddress.Parse("10.217.6.2"), listener!.Port);
                await using Stream connection = await Dialing.ConnectAsync(socket!, to, CancellationToken.None);
                using Socket accepted = await listener.NextAsync();
                ValueTask<int> reading = connection.ReadAsync(new byte[1]);

                (await Tool.RunAsync("ip", ["-n", there, "link", "set", "wire", "down"])).Must();

                await Assert.ThrowsAsync<IOException>(() => reading.AsTask().WaitAsync(Timeout));
            }
        }
        finally
        {
            foreach (string name in new[] { here, there }) await Tool.RunAsync("ip", ["netns", "del", name]);
        }
    }

    /// <summary>A pool that tries each request once.</summary>
    private static QueenPool PoolFor(MockServer listener) =>
        new([new Uri($"https://{listener.Address}")], new ClientCredentials(null, null), timeout: TimeSpan.Zero);

    private static Task<PoolResult> GetAsync(QueenPool pool) =>
        pool.SendAsync(queen => new HttpRequestMessage(HttpMethod.Get, queen), repeatable: true, CancellationToken.None);

    /// <summary>
    /// Resets each connection as soon as it is established, like the kernel does for a killed
    /// process.
    /// </summary>
    private static Task ResetAsync(Socket accepted, CancellationToken closing)
    {
        accepted.LingerState = new LingerOption(true, 0);
        return Task.CompletedTask;
    }
}
