using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Xunit;

namespace Hive.EndToEnd.Attacks;

/// <summary>
/// Attacks that try to use up the resources of a queen. Each sends less than 4 MiB at once.
/// </summary>
public sealed class ExhaustionTests(AttackedCluster world) : IClassFixture<AttackedCluster>
{
    private const string ConfigMaps = "/api/v1/namespaces/default/configmaps";

    [Fact]
    public Task Yaml_whose_aliases_repeat_a_long_text() => RefusedAsync(
        "application/apply-patch+yaml", $"a: &a {new string('x', 10_000)}\nb: [{string.Join(',', Enumerable.Repeat("*a", 180_000))}]\n",
        "?fieldManager=attack");

    [Fact]
    public Task Yaml_whose_anchors_are_chained() => RefusedAsync(
        "application/apply-patch+yaml", "a0: &a0 [1]\n"
            + string.Concat(Enumerable.Range(1, 20_000).Select(i => $"a{i}: &a{i} [*a{i - 1}]\n")), "?fieldManager=attack");

    [Fact]
    public async Task Json_patch_that_copies_a_value_into_itself()
    {
        var deep = new StringBuilder("[{\"op\":\"add\",\"path\":\"/x\",\"value\":{\"x\":{}}}");
        string path = "/x/x";
        for (int i = 0; i < 60; i++, path += path.Length < 4_000 ? path : "")
        {
            deep.Append($",{{\"op\":\"copy\",\"from\":\"/x\",\"path\":\"{path}\"}}");
        }
        await RefusedAsync("application/json-patch+json", deep.Append(']').ToString());
        string doubling = string.Concat(Enumerable.Repeat(",{\"op\":\"copy\",\"from\":\"/x\",\"path\":\"/x/-\"}", 30));
        await RefusedAsync("application/json-patch+json",
            $"[{{\"op\":\"add\",\"path\":\"/x\",\"value\":[\"{new string('y', 1_000)}\"]}}{doubling}]");
    }

    [Fact]
    public Task Strategic_merge_of_long_lists()
    {
        string owners = string.Join(',', Enumerable.Range(0, 10_000)
            .Select(i => $"{{\"uid\":\"u{i}\",\"name\":\"n\",\"kind\":\"K\",\"apiVersion\":\"v1\"}}"));
        return world.SurvivesAsync(async () =>
        {
            string name = await MakeAsync();
            for (int i = 0; i < 2; i++)
            {
                await AttackedCluster.SendAsync(world.Admin, HttpMethod.Patch, name,
                    $"{{\"metadata\":{{\"ownerReferences\":[{owners}]}}}}", "application/strategic-merge-patch+json");
            }
        });
    }

    [Fact]
    public Task More_silent_connections_than_file_descriptors() => world.SurvivesAsync(async () =>
    {
        var silent = new List<Socket>();
        try
        {
            for (int i = 0; i < AttackedCluster.Descriptors + 300; i++)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                silent.Add(socket);
                await socket.ConnectAsync(IPEndPoint.Parse(world.Api.Authority));
            }
            // A new client can still connect while all these connections are open, and the journal can still write.
            (HttpStatusCode code, string answer) = await AttackedCluster.SendAsync(world.Client("late", "system:masters"), HttpMethod.Post,
                ConfigMaps, """{"metadata":{"generateName":"late-"}}""");
            Assert.True(code == HttpStatusCode.Created, answer);
        }
        finally
        {
            foreach (Socket socket in silent) socket.Dispose();
        }
    });

    [Fact]
    public Task Unfinished_bodies_without_credentials() => world.SurvivesAsync(async () =>
    {
        byte[] head = Encoding.ASCII.GetBytes(
            "POST /hive/v1/join HTTP/1.1\r\nHost: hive\r\nContent-Type: application/json\r\nContent-Length: 3000000\r\n\r\n");
        await Task.WhenAll(Enumerable.Range(0, 150).Select(async _ =>
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPEndPoint.Parse(world.Api.Authority));
            await using var tls = new SslStream(client.GetStream(), false, (_, _, _, _) => true);
            await tls.AuthenticateAsClientAsync("localhost");
            await tls.WriteAsync(head);
            using var reader = new StreamReader(tls);
            string answer = await reader.ReadLineAsync() ?? "";
            // Rejected before the body has arrived: because of its size, the caller, or too many requests.
            Assert.StartsWith("HTTP/1.1 4", answer, StringComparison.Ordinal);
            Assert.DoesNotContain(" 408 ", answer, StringComparison.Ordinal);
        }));
    });

    [Fact]
    public Task One_drone_that_opens_watch_after_watch() => world.SurvivesAsync(async () =>
    {
        HttpClient drone = world.Client("system:node:greedy", "system:nodes");
        drone.DefaultRequestVersion = HttpVersion.Version20;
        using var end = new CancellationTokenSource();
        var open = new List<HttpResponseMessage>();
        HttpStatusCode last = HttpStatusCode.OK;
        // One drone may have 2,500 streams, and all together 32,000.
        for (int i = 0; i < 2_600 && last == HttpStatusCode.OK; i++)
        {
            HttpResponseMessage watch = await drone.GetAsync(new Uri("/api/v1/services?watch=1", UriKind.Relative),
                HttpCompletionOption.ResponseHeadersRead, end.Token);
            last = watch.StatusCode;
            open.Add(watch);
        }
        Assert.Equal(HttpStatusCode.TooManyRequests, last);
        using HttpResponseMessage other = await world.Client("system:node:modest", "system:nodes")
            .GetAsync(new Uri("/api/v1/services?watch=1", UriKind.Relative), HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, other.StatusCode);
        foreach (HttpResponseMessage watch in open) watch.Dispose();
    });

    private async Task<string> MakeAsync()
    {
        string name = $"target-{Guid.NewGuid():n}";
        (HttpStatusCode code, string answer) = await AttackedCluster.SendAsync(world.Admin, HttpMethod.Post, ConfigMaps,
            $"{{\"metadata\":{{\"name\":\"{name}\"}}}}");
        Assert.True(code == HttpStatusCode.Created, answer);
        return $"{ConfigMaps}/{name}";
    }

    /// <summary>The patch is rejected as a client error, and the queen continues.</summary>
    private Task RefusedAsync(string type, string patch, string query = "") => world.SurvivesAsync(async () =>
    {
        (HttpStatusCode code, string answer) = await AttackedCluster.SendAsync(world.Admin, HttpMethod.Patch,
            await MakeAsync() + query, patch, type);
        Assert.True((int)code is >= 400 and < 500, $"{(int)code} {answer[..Math.Min(answer.Length, 500)]}");
    });
}
