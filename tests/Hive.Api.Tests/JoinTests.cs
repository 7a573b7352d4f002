using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

public sealed class JoinTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Secrets = "/api/v1/namespaces/kube-system/secrets";

    /// <summary>Makes a token that expires at the given time.</summary>
    private async Task<string> TokenAsync(string id, DateTimeOffset until)
    {
        var secret = new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = $"bootstrap-token-{id}" },
            ["type"] = "bootstrap.kubernetes.io/token",
            ["stringData"] = new JsonObject
            {
                ["token-id"] = id,
                ["token-secret"] = "0123456789abcdef",
                ["expiration"] = until.ToString("yyyy-MM-ddTHH:mm:ssZ", System.Globalization.CultureInfo.InvariantCulture),
                ["usage-bootstrap-authentication"] = "true",
            },
        };
        await api.PostAsync(Secrets, secret.ToJsonString());
        return $"{id}.0123456789abcdef";
    }

    private static string Body(string node, string subject = "CN=whatever, O=system:masters")
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new JsonObject
        {
            ["node"] = node,
            ["csr"] = new CertificateRequest(subject, key, HashAlgorithmName.SHA256).CreateSigningRequestPem(),
        }.ToJsonString();
    }

    private Task<JsonNode> JoinAsync(string? token, string body, HttpStatusCode expected) =>
        ApiFixture.SendAsync(api.Client(token: token), HttpMethod.Post, "/hive/v1/join", body, expected);

    [Fact]
    public async Task Join_token_gives_a_certificate_for_its_node_and_ignores_the_name_in_the_request()
    {
        string token = await TokenAsync("joins1", DateTimeOffset.UtcNow.AddHours(1));
        JsonNode joined = await JoinAsync(token, Body("n1"), HttpStatusCode.OK);
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem((string)joined["certificate"]!);
        Assert.Equal("system:node:n1", certificate.GetNameInfo(X509NameType.SimpleName, false));
        Assert.DoesNotContain("masters", certificate.Subject, StringComparison.Ordinal);
        Assert.Equal("https://127.0.0.1:6443", (string?)joined["queens"]![0]);
        await JoinAsync(token, """{"node":"n1","csr":"nonsense"}""", HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Join_without_a_valid_token_is_rejected()
    {
        string token = await TokenAsync("wrong1", DateTimeOffset.UtcNow.AddHours(1));
        JsonNode none = await JoinAsync(null, Body("n2"), HttpStatusCode.Forbidden);
        Assert.EndsWith("a join token is needed: `hive token create` on a queen prints one", (string?)none["message"],
            StringComparison.Ordinal);
        await JoinAsync(token[..^1] + "0", Body("n2"), HttpStatusCode.Unauthorized);
        await JoinAsync("nosuch.0123456789abcdef", Body("n2"), HttpStatusCode.Unauthorized);
    }

    [Fact]
    public async Task Expired_token_is_rejected_with_the_reason()
    {
        string token = await TokenAsync("late01", DateTimeOffset.UtcNow.AddSeconds(-5));
        JsonNode refused = await JoinAsync(token, Body("n3"), HttpStatusCode.Unauthorized);
        Assert.StartsWith("Unauthorized: the join token late01 expired at ", (string?)refused["message"], StringComparison.Ordinal);
        JsonNode wrong = await JoinAsync("late01.ffffffffffffffff", Body("n3"), HttpStatusCode.Unauthorized);
        Assert.Equal("Unauthorized", (string?)wrong["message"]);
    }

    [Fact]
    public async Task Revoked_token_is_rejected()
    {
        string token = await TokenAsync("gone01", DateTimeOffset.UtcNow.AddHours(1));
        await JoinAsync(token, Body("n4"), HttpStatusCode.OK);
        await api.DeleteAsync(Secrets + "/bootstrap-token-gone01");
        await JoinAsync(token, Body("n4"), HttpStatusCode.Unauthorized);
    }

    [Theory]
    [InlineData("kubernetes.default.svc")]
    [InlineData("kubernetes")]
    [InlineData("localhost")]
    [InlineData("web.shop.svc.cluster.local")]
    [InlineData("10.0.0.1")]
    [InlineData("q1")]
    [InlineData("Upper")]
    public async Task Node_name_that_clients_use_for_queens_or_services_is_rejected(string name)
    {
        string id = UniqueName.Next("n");
        await JoinAsync(await TokenAsync(id, DateTimeOffset.UtcNow.AddHours(1)), Body(name), HttpStatusCode.BadRequest);
    }

    [Fact]
    public async Task Node_name_of_a_Service_in_another_cluster_domain_is_rejected()
    {
        await ApiFixture.SendAsync(api.Admin, HttpMethod.Patch, "/hive/v1/settings", """{"clusterDomain":"k8s.test"}""");
        string token = await TokenAsync("domain", DateTimeOffset.UtcNow.AddHours(1));

        await JoinAsync(token, Body("web.shop.svc.k8s.test"), HttpStatusCode.BadRequest);
        await JoinAsync(token, Body("pi.k8s.test"), HttpStatusCode.OK);
    }

    [Fact]
    public async Task Name_of_a_live_drone_is_rejected_until_its_session_has_ended()
    {
        string token = await TokenAsync("alive1", DateTimeOffset.UtcNow.AddHours(1));
        HttpClient drone = api.Client(api.Authority.Issue("system:node:busy", "system:nodes"));
        JsonNode made = await ApiFixture.SendAsync(drone, HttpMethod.Post, "/api/v1/nodes", """{"metadata":{"name":"busy"}}""",
            HttpStatusCode.Created);
        await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/busy/session",
            $$"""{"nodeUid":"{{(string?)made["metadata"]!["uid"]}}","bootId":"b"}""");
        JsonNode refused = await JoinAsync(token, Body("busy"), HttpStatusCode.Conflict);
        Assert.Contains("a drone with this name is running in the cluster", (string?)refused["message"], StringComparison.Ordinal);
        api.Queen.Advance(TimeSpan.FromSeconds(5));
        await JoinAsync(token, Body("busy"), HttpStatusCode.OK);
    }

    [Fact]
    public async Task Drone_can_renew_only_its_own_certificate()
    {
        HttpClient drone = api.Client(api.Authority.Issue("system:node:renews", "system:nodes"));
        JsonNode answer = await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/renews/certificate", Body("ignored"));
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem((string)answer["certificate"]!);
        Assert.Equal("system:node:renews", certificate.GetNameInfo(X509NameType.SimpleName, false));
        await ApiFixture.SendAsync(drone, HttpMethod.Post, "/hive/v1/drones/another/certificate", Body("ignored"),
            HttpStatusCode.Forbidden);
    }
}
