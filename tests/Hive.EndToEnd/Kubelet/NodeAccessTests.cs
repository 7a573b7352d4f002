using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Kubelet;

public sealed class NodeAccessTests
{
    [Fact]
    public async Task Port_forward_of_kubectl_reaches_the_built_in_DNS()
    {
        const string Listening = "Forwarding from 127.0.0.1:";
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        const string Dns = "/api/v1/namespaces/kube-system/services/kube-dns";
        await cluster.Client.UntilExistsAsync(Dns);
        JsonNode spec = (await cluster.Client.GetAsync(Dns, default)).Body!["spec"]!;
        var address = IPAddress.Parse($"{spec["clusterIP"]}");
        await Poll.UntilAsync(async () => address.Equals(await AskAsync(new IPEndPoint(address, 53))), "the node's DNS answers");

        await using var forward = new Running(Tool.Start("kubectl",
            ["--kubeconfig", cluster.Kubeconfig, "-n", "kube-system", "port-forward", "service/kube-dns", ":53"]));
        await forward.UntilAsync(lines => lines.Any(line => line.StartsWith(Listening, StringComparison.Ordinal)));

        string local = forward.Lines.First(line => line.StartsWith(Listening, StringComparison.Ordinal)).Split(' ')[2];
        Assert.Equal(address, await AskAsync(IPEndPoint.Parse(local)));
        Assert.Null(spec["selector"]);
    }

    [Fact]
    public async Task Proxy_of_a_node_takes_the_port_of_its_drone_and_no_other()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1);
        int port = IPEndPoint.Parse($"{cluster.Description["drones"]![0]!["listen"]}").Port;
        async Task<int> CodeAsync(string node) => (await cluster.Client.GetAsync($"/api/v1/nodes/{node}/proxy/pods", default)).Code;

        Assert.Equal(200, await CodeAsync($"drone-1:{port}"));
        Assert.Equal(200, await CodeAsync("https:drone-1:10250"));
        Assert.Equal(400, await CodeAsync("drone-1:1"));
    }

    /// <summary>Asks over TCP for the address of the Service kube-dns. Returns null if the server cannot be reached.</summary>
    private static async Task<IPAddress?> AskAsync(IPEndPoint server)
    {
        byte[] name = [8, .. "kube-dns"u8, 11, .. "kube-system"u8, 3, .. "svc"u8, 7, .. "cluster"u8, 5, .. "local"u8, 0];
        byte[] query = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, .. name, 0, 1, 0, 1];
        byte[] framed = [0, (byte)query.Length, .. query];
        using var limit = new CancellationTokenSource(Poll.Limit);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(server, limit.Token);
        }
        catch (SocketException)
        {
            return null;
        }
        NetworkStream stream = client.GetStream();
        await stream.WriteAsync(framed, limit.Token);
        byte[] length = new byte[2];
        await stream.ReadExactlyAsync(length, limit.Token);
        byte[] answer = new byte[(length[0] << 8) | length[1]];
        await stream.ReadExactlyAsync(answer, limit.Token);
        return new IPAddress(answer.AsSpan()[^4..]);
    }
}
