using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using Hive.Api.Authorization;
using Hive.Platform.Certificates;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Compatibility;

/// <summary>Who may use which route, on all three ports of a running cluster.</summary>
public sealed class AccessTableTests(SmallCluster small) : IClassFixture<SmallCluster>
{
    /// <summary>
    /// The identities. The user and the service account have no roles. The routes name the node of
    /// "own". Administrator and queen come last, because their requests have effects.
    /// </summary>
    private const string All = $"anonymous removed {Known}", Known = $"user monitor account join queen-join {Drones} {Top}";
    private const string Drones = "drone own", Top = "admin queen", Certified = $"removed user monitor {Drones} {Top}";

    /// <summary>A route of <c>lists/routes.txt</c>, and who is not refused. A star at the end stands for any text.</summary>
    private static readonly (string Route, string Allowed)[] Table =
    [
        ("api GET /", Top),
        ("api GET /healthz", $"anonymous {Known}"),
        ("api GET /livez", $"anonymous {Known}"),
        ("api GET /readyz", $"anonymous {Known}"),
        ("api GET /version", $"anonymous {Known}"),
        ("api GET /ui", $"anonymous {Known}"),
        ("api GET /ui/", $"anonymous {Known}"),
        ("api GET /hive/v1/authority", $"anonymous {Known}"),
        ("api GET /hive/v1/login", $"anonymous {Known}"),
        ("api POST /hive/v1/login", $"anonymous {Known}"),
        ("api POST /do_task", $"anonymous {Known}"),
        ("api POST /submit_task", $"anonymous {Top}"),
        ("api GET /api", Known),
        ("api GET /api/v1", Known),
        ("api GET /apis*", Known),
        ("api GET /openapi/v2", Known),
        ("api GET /openapi/v3", Known),
        ("api POST /hive/v1/manifests", Known),
        ("api POST /hive/v1/editor/text", Known),
        ("api POST /hive/v1/editor/colours", Known),
        ("api POST /hive/v1/editor/object", Known),
        ("api GET /hive/v1/usage", Known),
        ("api GET /hive/v1/timeline", Known),
        ("api GET /hive/v1/timeline/records", Top),
        ("api GET /.well-known/openid-configuration", $"account {Top}"),
        ("api GET /openid/v1/jwks", $"account {Top}"),
        ("api GET /metrics", $"monitor {Top}"),
        ("api GET /api/v1/nodes/drone-1/proxy/healthz", Top),
        ("api GET /history/1s/version", $"anonymous {Known}"),
        ("api GET /history/api/v1/namespaces/default", Top),
        ("api POST /branches", Top),
        ("api POST /branches/nothing", Top),
        ("api DELETE /branches/nothing", Top),
        ("api GET /branches/nothing/version", $"anonymous {Known}"),
        ("api GET /why/default/nothing", Top),
        ("api GET /hive/v1/undo", Known),
        ("api GET /hive/v1/change", Known),
        ("api GET /hive/v1/rollouts", Known),
        ("api GET /hive/v1/sites", Known),
        ("api GET /hive/v1/troubles", Known),
        ("api GET /hive/v1/why", Known),
        ("api GET /hive/v1/why/connection", Known),
        ("api POST /hive/v1/drones/nobody/certificate", $"own {Top}"),
        ("api POST /hive/v1/drones/nobody/fork", $"own {Top}"),
        ("api POST /hive/v1/drones/nobody/session", $"own {Top}"),
        ("api POST /hive/v1/drones/nobody/renew", $"own {Top}"),
        ("api POST /hive/v1/drones/nobody/sight", $"own {Top}"),
        ("api POST /hive/v1/drones/nobody/status", $"own {Top}"),
        ("api POST /hive/v1/drones/nobody/tunnel", $"own {Top}"),
        ("api GET /hive/v1/drones/nobody/callback", $"own {Top}"),
        ("api POST /hive/v1/drones/nobody/peer", $"own {Top}"),
        ("api GET /hive/v1/drones/nobody/policies", $"own {Top}"),
        ("api GET /hive/v1/drones/nobody/image-sources", $"own {Top}"),
        ("api GET /hive/v1/drones/nobody/images", $"own {Top}"),
        ("api GET /hive/v1/drones/nobody/remove", $"own {Top}"),
        ("api POST /hive/v1/drones/nobody/remove", Top),
        ("api GET /hive/v1/drones/nobody/upgrade", $"own {Top}"),
        ("api POST /hive/v1/drones/nobody/upgrade/report", $"own {Top}"),
        ("api GET /hive/v1/drones/nobody/upgrade/programs/nothing", $"own {Top}"),
        ("api GET /hive/v1/upgrade", Top),
        ("api PUT /hive/v1/upgrade", Top),
        ("api POST /hive/v1/upgrade", Top),
        ("api POST /hive/v1/upgrade/report", Top),
        ("api GET /hive/v1/upgrade/programs/nothing", Top),
        ("api PUT /hive/v1/upgrade/programs/nothing", Top),
        ("api GET /hive/v1/nodes/nobody/image", Top),
        ("api POST /hive/v1/nodes/nobody/image/content", Top),
        ("api GET /hive/v1/nodes/nobody/volumes", Top),
        ("api PUT /hive/v1/nodes/nobody/volumes/nothing", Top),
        ("api DELETE /hive/v1/nodes/nobody/volumes/nothing", Top),
        ("api POST /hive/v1/nodes/nobody/volumes/nothing/*", Top),
        ("api GET /hive/v1/operations*", Top),
        ("api POST /hive/v1/operations", Top),
        ("api DELETE /hive/v1/operations/nothing", Top),
        ("api GET /hive/v1/settings", $"{Drones} {Top}"),
        ("api PATCH /hive/v1/settings", Top),
        ("api GET /hive/v1/keys", Top),
        ("api GET /hive/v1/queens", Top),
        ("api GET /hive/v1/facts", Top),
        ("api GET /hive/v1/alerts", Top),
        ("api POST /hive/v1/alerts/*", Top),
        ("api DELETE /hive/v1/alerts/*", Top),
        ("api GET /hive/v1/verdict", Known),
        ("api POST /hive/v1/difference", Known),
        ("api POST /hive/v1/browser-session", Known),
        ("api DELETE /hive/v1/browser-session", Known),
        ("api GET /hive/v1/encryption", Top),
        ("api POST /hive/v1/encryption/keys", Top),
        ("api POST /hive/v1/encryption/keys/nothing/use", Top),
        ("api POST /hive/v1/encryption/keys/nothing/forget", Top),
        ("api POST /hive/v1/encryption/rewrite", Top),
        ("api POST /hive/v1/join", $"join queen-join {Top}"),
        ("api POST /hive/v1/join-queen", $"queen-join {Top}"),
        ("etcd GET /health", Certified),
        ("etcd GET /livez", Certified),
        ("etcd GET /readyz", Certified),
        ("etcd GET /version", Certified),
        ("etcd GET /v3", Certified),
        ("etcd GET /metrics", $"monitor {Top}"),
        ("etcd GET /debug/vars", $"monitor {Top}"),
        ("etcd POST /v3/*", Top),
        ("etcd gRPC /*", Top),
        ("drone GET /healthz", All),
        ("drone GET /livez", All),
        ("drone GET /readyz", All),
        ("drone POST /submit_task", All),
        ("drone GET /metrics", $"drone {Top}"),
        ("drone GET /metrics/cadvisor", Top),
        ("drone GET /metrics/probes", Top),
        ("drone GET /metrics/resource", Top),
        ("drone GET /images/content", $"{Drones} queen"),
        ("drone GET /images", "queen"),
        ("drone GET /volumes", "queen"),
        ("drone PUT /volumes/nothing", "queen"),
        ("drone DELETE /volumes/nothing", "queen"),
        ("drone POST /volumes/nothing/*", "queen"),
        ("drone POST /standby", "queen"),
        ("drone POST /successors", "queen"),
        ("drone GET /replicas/nothing", ""),
        ("drone GET /transfers/nothing", ""),
        ("drone GET /pods", "queen"),
        ("drone GET /runtime-trial", "drone queen"),
        ("drone GET /stats/summary", "queen"),
        ("drone POST /do_task", "queen"),
        ("drone GET /mergedLogs/default/nothing", "queen"),
        ("drone GET /containerLogs/default/nothing/main", "queen"),
        ("drone GET /exec/default/nothing/main", "queen"),
        ("drone GET /attach/default/nothing/main", "queen"),
        ("drone GET /dial/default/nothing/80", "queen"),
        ("drone GET /portforward/default/nothing", "queen"),
    ];

    private static IEnumerable<string> Listed => PromisedList.Named("routes").Lines;

    private TestCluster Cluster => small.Cluster;

    [Fact]
    public void Every_route_has_one_row() => Assert.All(Listed, route => Assert.Single(Table, row => Covers(row.Route, route)));

    /// <summary>The API server serves no path that is not in its table.</summary>
    [Fact]
    public void Every_path_of_the_API_server_is_in_the_list_of_routes() => Assert.All(Routes.All, served => Assert.Contains(
        Listed, route => route.StartsWith("api ", StringComparison.Ordinal) && Routes.Find(route.Split(' ')[2]) == served));

    [Fact]
    public async Task Every_identity_gets_what_its_rows_say()
    {
        var wrong = new List<string>();
        foreach (string identity in All.Split(' '))
        {
            using HttpClient client = await ClientOfAsync(identity);
            // A queen's join token is used up by its route.
            foreach (string route in Listed.OrderBy(route => route.EndsWith("/join-queen", StringComparison.Ordinal)))
            {
                bool expected = Table.First(row => Covers(row.Route, route)).Allowed.Split(' ').Contains(identity);
                if (await IsAllowedAsync(client, route) == expected) continue;
                wrong.Add($"{route}: {identity} is {(expected ? "refused" : "allowed")}");
            }
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    private static bool Covers(string row, string route) =>
        row.EndsWith('*') ? route.StartsWith(row[..^1], StringComparison.Ordinal) : route == row;

    /// <summary>Calls of the etcd API have no valid message, so they end after the check of the caller.</summary>
    private async Task<bool> IsAllowedAsync(HttpClient client, string route)
    {
        string[] words = route.Split(' ');
        bool isGrpc = words[1] == "gRPC";
        using var request = new HttpRequestMessage(isGrpc ? HttpMethod.Post : new(words[1]), RouteProbe.Url(Cluster, words[0], words[2]));
        if (request.Method != HttpMethod.Get) request.Content = new StringContent(words[0] == "etcd" ? "[[[[[[" : "{}");
        if (isGrpc) (request.Version, request.Content!.Headers.ContentType) = (HttpVersion.Version20, new("application/grpc"));
        try
        {
            using HttpResponseMessage answer = await client.SendAsync(request);
            HttpHeaders status = answer.Headers.Contains("grpc-status") ? answer.Headers : answer.TrailingHeaders;
            return isGrpc
                ? status.GetValues("grpc-status").Single() is not ("7" or "16")
                : answer.StatusCode is not (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden);
        }
        catch (HttpRequestException) when (words[0] == "etcd")
        {
            // This port ends the handshake of a client without a certificate.
            return false;
        }
    }

    private async Task<HttpClient> ClientOfAsync(string identity)
    {
        HttpClient client = RouteProbe.Client(identity switch
        {
            "admin" => Stored("admin"),
            "queen" => Stored("queen-1"),
            "drone" => Stored("drone-1"),
            "own" => Issue("system:node:nobody", CertificateNames.Nodes),
            "removed" => Issue("system:node:gone", CertificateNames.Nodes),
            "user" => Issue("alice", "staff"),
            "monitor" => Issue("prometheus", "system:monitoring"),
            _ => null,
        });
        if (identity == "removed")
        {
            using HttpClient administrator = RouteProbe.Client(Stored("admin"));
            (await administrator.PostAsync(RouteProbe.Url(Cluster, "api", "/hive/v1/drones/gone/remove"), null)).EnsureSuccessStatusCode();
        }
        string? token = identity switch
        {
            "account" => (await Cluster.KubectlAsync("create", "token", "default")).Must().Output.Trim(),
            "join" => TokenOf(await Cluster.HiveAsync("token", "create")),
            "queen-join" => TokenOf(await Cluster.HiveAsync("token", "create", "--queen")),
            _ => null,
        };
        if (token is not null) client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        return client;
    }

    private static string TokenOf(ToolResult line) => line.Must().Output.Split(' ').SkipWhile(word => word != "--token").ElementAt(1);

    private X509Certificate2 Stored(string name) => RouteProbe.Certificate(Cluster, name);

    private X509Certificate2 Issue(string user, string group)
    {
        using CertificateAuthority authority = new CertificateFolder(Cluster.Pki).LoadAuthorityWithKey();
        return authority.Issue(new CertificateSubject(user, group, []), CertificateUse.Client, DateTimeOffset.UtcNow).ToCertificate();
    }
}
