using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Certificates by request: <c>kubectl certificate approve</c>.</summary>
public sealed class SigningRequestTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Requests = "/apis/certificates.k8s.io/v1/certificatesigningrequests",
        Clients = "kubernetes.io/kube-apiserver-client";
    private readonly string _name = UniqueName.Next("csr-");
    private readonly RSA _key = TestKeys.CopyRsa();

    private string Body(string subject, string signer = Clients, string usage = "client auth")
    {
        string pem = new CertificateRequest(subject, _key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1).CreateSigningRequestPem();
        return new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = _name },
            ["spec"] = new JsonObject
            {
                ["request"] = Convert.ToBase64String(Encoding.ASCII.GetBytes(pem)),
                ["signerName"] = signer,
                ["expirationSeconds"] = 3600,
                ["usages"] = new JsonArray(usage),
                ["username"] = "somebody-else",
            },
        }.ToJsonString();
    }

    private async Task<JsonNode> DecideAsync(string decision, HttpClient? user = null, HttpStatusCode expected = HttpStatusCode.OK)
    {
        JsonNode request = await api.GetAsync($"{Requests}/{_name}");
        request["status"] = new JsonObject
        {
            ["conditions"] = new JsonArray(new JsonObject { ["type"] = decision, ["status"] = "True", ["reason"] = "Test" }),
        };
        return await ApiFixture.SendAsync(user ?? api.Admin, HttpMethod.Put, $"{Requests}/{_name}/approval",
            request.ToJsonString(), expected);
    }

    private async Task<JsonNode> UntilAsync(Func<JsonNode, bool> condition)
    {
        JsonNode request = new JsonObject();
        await Poll.UntilAsync(async () => condition((request = await api.GetAsync($"{Requests}/{_name}"))["status"]!),
            () => $"another status than in {request.ToJsonString()}");
        return request;
    }

    [Fact]
    public async Task Approved_request_gets_a_certificate_for_its_user()
    {
        JsonNode made = await api.PostAsync(Requests, Body("CN=alice, O=staff"));
        Assert.Equal("admin", (string?)made["spec"]!["username"]);
        await DecideAsync("Approved");
        JsonNode signed = await UntilAsync(status => status["certificate"] is not null);
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(
            Encoding.ASCII.GetString(Convert.FromBase64String((string)signed["status"]!["certificate"]!)));
        using X509Certificate2 own = X509CertificateLoader.LoadPkcs12(certificate.CopyWithPrivateKey(_key)
            .Export(X509ContentType.Pkcs12), null);
        Assert.InRange(certificate.NotAfter.ToUniversalTime(), DateTime.UtcNow.AddMinutes(55), DateTime.UtcNow.AddMinutes(61));
        JsonNode who = await ApiFixture.SendAsync(api.Client(own), HttpMethod.Post, "/apis/authentication.k8s.io/v1/selfsubjectreviews",
            "{}", HttpStatusCode.Created);
        Assert.Equal("alice", (string?)who["status"]!["userInfo"]!["username"]);
        Assert.Equal("staff", (string?)who["status"]!["userInfo"]!["groups"]![0]);
    }

    [Fact]
    public async Task Denied_request_gets_no_certificate_and_cannot_be_approved_later()
    {
        await api.PostAsync(Requests, Body("CN=alice"));
        await DecideAsync("Denied");
        await DecideAsync("Approved", expected: HttpStatusCode.UnprocessableEntity);
        Assert.Null((await api.GetAsync($"{Requests}/{_name}"))["status"]!["certificate"]);
    }

    [Theory]
    [InlineData("CN=eve, O=system:masters", "system:masters group is not allowed")]
    [InlineData("CN=eve, O=hive:queens", "hive:queens group is not allowed")]
    [InlineData("CN=system:node:n1, O=system:nodes", "certificates of nodes are signed by")]
    [InlineData("CN=hive:queen:queen-1", "is the name of a queen")]
    public async Task Request_for_the_name_of_a_queen_or_administrator_is_rejected(string subject, string why)
    {
        JsonNode refused = await api.PostAsync(Requests, Body(subject), HttpStatusCode.Forbidden);
        Assert.Contains(why, (string?)refused["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Request_for_a_server_certificate_fails_with_a_reason()
    {
        await api.PostAsync(Requests, Body("CN=alice", usage: "server auth"));
        await DecideAsync("Approved");
        JsonNode failed = await UntilAsync(status => status["conditions"]!.AsArray().Count == 2);
        Assert.Equal("SignerValidationFailure", (string?)failed["status"]!["conditions"]![1]!["reason"]);
    }

    [Fact]
    public async Task Approval_needs_the_right_to_approve_for_the_signer()
    {
        await api.PostAsync(Requests, Body("CN=alice"));
        HttpClient bob = api.Client(api.Authority.Issue(_name, "staff"));
        async Task AllowAsync(string role, string rule)
        {
            await api.PostAsync("/apis/rbac.authorization.k8s.io/v1/clusterroles",
                $$"""{"metadata":{"name":"{{_name}}-{{role}}"},"rules":[{{rule}}]}""");
            await api.PostAsync("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
                $$"""{"metadata":{"name":"{{_name}}-{{role}}"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"{{_name}}-{{role}}"},"subjects":[{"kind":"User","apiGroup":"rbac.authorization.k8s.io","name":"{{_name}}"}]}""");
        }
        await AllowAsync("update",
            """{"apiGroups":["certificates.k8s.io"],"resources":["certificatesigningrequests/approval"],"verbs":["update"]}""");
        JsonNode refused = await DecideAsync("Approved", bob, HttpStatusCode.Forbidden);
        Assert.Contains($"user not permitted to approve requests with signerName \"{Clients}\"", (string?)refused["message"],
            StringComparison.Ordinal);
        await AllowAsync("approve",
            """{"apiGroups":["certificates.k8s.io"],"resources":["signers"],"resourceNames":["kubernetes.io/*"],"verbs":["approve"]}""");
        await DecideAsync("Approved", bob);
    }

    [Fact]
    public async Task Update_of_the_status_cannot_approve_a_request()
    {
        await api.PostAsync(Requests, Body("CN=alice"));
        JsonNode written = await api.PatchAsync($"{Requests}/{_name}/status",
            """{"status":{"conditions":[{"type":"Approved","status":"True"}]}}""");
        Assert.Null(written["status"]!["conditions"]);
    }

    [Fact]
    public async Task Request_reports_if_no_queen_has_the_key_of_the_authority()
    {
        var alone = new ApiFixture();
        alone.Authority.HoldsKey = false;
        await alone.InitializeAsync();
        await alone.PostAsync(Requests, Body("CN=alice"));
        await alone.PatchAsync($"{Requests}/{_name}/approval",
            """{"status":{"conditions":[{"type":"Approved","status":"True","lastUpdateTime":"2026-01-01T00:00:00Z"}]}}""");
        JsonArray conditions = [];
        await Poll.UntilAsync(async () =>
        {
            conditions = (await alone.GetAsync($"{Requests}/{_name}"))["status"]!["conditions"]!.AsArray();
            return conditions.Count >= 2;
        }, "a second condition");
        Assert.Equal("AuthorityKeyMissing", (string?)conditions[1]!["reason"]);
        await alone.DisposeAsync();
    }

    [Fact]
    public async Task Request_for_a_kubelets_server_certificate_fails_with_the_reason()
    {
        await api.PostAsync(Requests, Body("CN=system:node:n1, O=system:nodes", "kubernetes.io/kubelet-serving", "server auth"));
        await DecideAsync("Approved");

        JsonNode failed = await UntilAsync(status => status["conditions"]!.AsArray().Count == 2);

        Assert.StartsWith("Hive does not sign for", (string?)failed["status"]!["conditions"]![1]!["message"], StringComparison.Ordinal);
    }
}
