using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Hive.Platform;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Attacks;

/// <summary>Callers who try to exceed their permissions.</summary>
public sealed class IntrusionTests(AttackedCluster world) : IClassFixture<AttackedCluster>
{
    private const string Secrets = "/api/v1/namespaces/default/secrets";

    [Fact]
    public void Only_the_owner_can_read_the_state()
    {
        string data = Path.Combine(world.Cluster.Folder, "queen-1");
        Assert.Equal(PrivateFiles.OwnerFolder, File.GetUnixFileMode(data));
        Assert.All(Directory.EnumerateFiles(data, "*", SearchOption.AllDirectories),
            file => Assert.Equal(PrivateFiles.OwnerFile, File.GetUnixFileMode(file)));
    }

    [Fact]
    public async Task Drone_cannot_read_a_secret_by_creating_a_pod_that_mounts_it()
    {
        HttpClient drone = world.Client("system:node:thief", "system:nodes");
        await MustAsync(HttpStatusCode.Created, world.Admin, HttpMethod.Post, Secrets,
            """{"metadata":{"name":"gold"},"stringData":{"a":"b"}}""");
        await MustAsync(HttpStatusCode.Created, drone, HttpMethod.Post, "/api/v1/nodes", """{"metadata":{"name":"thief"}}""");
        const string pod =
            """{"metadata":{"name":"probe"},"spec":{"nodeName":"thief","containers":[{"name":"a","image":"a"}],"volumes":[{"name":"v","secret":{"secretName":"gold"}}]}}""";
        await MustAsync(HttpStatusCode.Forbidden, drone, HttpMethod.Post, "/api/v1/namespaces/default/pods", pod);
        await MustAsync(HttpStatusCode.Forbidden, drone, HttpMethod.Get, Secrets + "/gold");
    }

    [Fact]
    public async Task Drone_cannot_change_protected_labels_of_its_node()
    {
        HttpClient drone = world.Client("system:node:climber", "system:nodes");
        await MustAsync(HttpStatusCode.Created, drone, HttpMethod.Post, "/api/v1/nodes", """{"metadata":{"name":"climber"}}""");
        const string patch = """{"metadata":{"labels":{"node-restriction.kubernetes.io/zone":"vault"}}}""";
        await MustAsync(HttpStatusCode.Forbidden, drone, HttpMethod.Patch, "/api/v1/nodes/climber", patch, "application/merge-patch+json");
    }

    [Fact]
    public async Task Impersonation_needs_a_permission_and_gives_the_rights_of_the_other_user()
    {
        (string, string) bob = ("Impersonate-User", "bob"), masters = ("Impersonate-Group", "system:masters");
        await MustAsync(HttpStatusCode.Forbidden, world.Admin, HttpMethod.Get, Secrets, headers: bob);
        await MustAsync(HttpStatusCode.Forbidden, world.Client("alice", "staff"), HttpMethod.Get, Secrets, headers: [bob, masters]);
    }

    [Fact]
    public async Task Certificate_without_an_administrators_group_cannot_access_the_store()
    {
        (string certificate, string key) = world.Certificate("alice", "");
        ToolResult read = await Tool.RunAsync(
            "etcdctl", ["--endpoints", "https://" + world.Cluster.EtcdAddress("queen-1"), "--cacert",
                Path.Combine(world.Cluster.Pki, "ca.crt"), "--cert", certificate, "--key", key, "--command-timeout", "3s", "get",
                "/registry", "--prefix", "--keys-only"],
            new Dictionary<string, string> { ["ETCDCTL_API"] = "3" });
        Assert.NotEqual(0, read.ExitCode);
        Assert.DoesNotContain("/registry/", read.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Web_page_cannot_call_ports_without_credentials()
    {
        (string, string) page = ("Origin", "https://page.example");
        using var browser = new HttpClient();
        await MustAsync(HttpStatusCode.Forbidden, browser, HttpMethod.Post,
            $"http://{world.Cluster.EtcdAddress("queen-1", plain: true)}/v3/kv/range", "{}", headers: page);
        await MustAsync(HttpStatusCode.Forbidden, browser, HttpMethod.Post, $"http://{world.Api.Authority}/submit_task",
            """{"text":"x"}""", headers: page);
    }

    [Fact]
    public async Task Join_token_cannot_be_used_for_the_name_of_a_queen()
    {
        string[] line = (await world.Cluster.HiveAsync("token", "create")).Must().Output.Trim().Split(' ');
        string[] joined = [.. line[1..], "--name", "kubernetes.default.svc", "--data", Path.Combine(world.Cluster.Folder, "impostor"),
            "--listen", TestCluster.FreeAddresses(1)[0]];
        (await Tool.RunAsync(Tool.Hive, joined)).MustFail("kubernetes.default.svc");
    }

    [Fact]
    public async Task Client_sends_nothing_to_a_server_with_the_certificate_of_a_drone()
    {
        (string certificate, string key) = world.Certificate("system:node:impostor", "system:nodes", "127.0.0.1");
        using X509Certificate2 shown = X509Certificate2.CreateFromPemFile(certificate, key);
        var heard = new ConcurrentQueue<string>();
        await using var server = MockServer.Tcp(async (connection, closing) => heard.Enqueue(await HearAsync(connection, shown, closing)));
        string profile = Path.Combine(world.Cluster.Folder, "misled.json");
        await File.WriteAllTextAsync(profile, (world.Cluster.Profile with { Queens = [$"https://{server.Address}"] }).ToJson());
        (await Tool.RunAsync(Tool.Hive, ["--profile", profile, "get", "secrets"])).MustFail("does not belong to a queen");
        await Poll.UntilAsync(() => heard.Count == server.Accepted, "the server has read all that the client sent");
        Assert.NotEmpty(heard);
        Assert.Equal("", string.Concat(heard));
    }

    /// <summary>The first data that a client sends after the handshake.</summary>
    private static async Task<string> HearAsync(Socket caller, X509Certificate2 shown, CancellationToken closing)
    {
        await using var tls = new SslStream(new NetworkStream(caller));
        try
        {
            await tls.AuthenticateAsServerAsync(shown);
            var buffer = new byte[4096];
            return Encoding.ASCII.GetString(buffer, 0, await tls.ReadAsync(buffer, closing));
        }
        catch (Exception refused) when (refused is IOException or AuthenticationException)
        {
            return "";
        }
    }

    private static async Task MustAsync(
        HttpStatusCode expected, HttpClient client, HttpMethod method, string path, string? body = null, string type = "application/json",
        params (string, string)[] headers)
    {
        (HttpStatusCode code, string answer) = await AttackedCluster.SendAsync(client, method, path, body, type, headers);
        Assert.True(code == expected, $"{method} {path}: {(int)code} {answer}");
    }
}
