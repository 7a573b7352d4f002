using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Admission;
using Hive.Api.Auditing;
using Hive.Api.Documents;
using Hive.Api.History;
using Hive.Api.Limits;
using Hive.Configuration;
using Hive.Features;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Certificates;
using Xunit;

namespace Hive.Api.Tests.Hosting;

/// <summary>A running API server with a single queen, and clients for it.</summary>
public sealed class ApiFixture : IAsyncLifetime
{
    private readonly List<HttpClient> _clients = [];
    private ApiServer _server = null!;

    public LocalQueen Queen { get; } = new();

    public TestAuthority Authority { get; } = new();

    /// <summary>The limits of the server. Set them before it starts.</summary>
    public ApiLimits Limits { get; set; } = new() { TaskTimeout = Poll.Limit, WriteTimeout = Poll.Limit };

    /// <summary>If null, there are no branches.</summary>
    public Hive.Api.Branches.IRehearsals? Rehearsals { get; init; }

    /// <summary>The audit log. Set it before the server starts.</summary>
    public AuditFile? Audit { get; init; }

    public AuditPolicy AuditPolicy { get; init; } = AuditPolicy.Default;

    /// <summary>The format of stored objects. Set it before the server starts.</summary>
    public StorageCodec Storage { get; init; } = new(EncryptionKeys.None);

    /// <summary>Stands for what the control plane has decoded.</summary>
    public DecodedObjects Objects { get; } = new();

    /// <summary>Ranges of the Services' addresses. Set them before the server starts.</summary>
    public AddressRanges ServiceRanges { get; init; } = AddressRanges.Parse("10.43.0.0/16");

    /// <summary>If null, encryption keys cannot be changed.</summary>
    public EncryptionKeyFile? KeyFile { get; init; }

    /// <summary>The server's clock. Set it before the server starts.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>The timeline. Its owner starts it before the server.</summary>
    public TimelineKeeper? Timeline { get; set; }

    /// <summary>Where the nodes answer ACME challenges. Set it before the server starts.</summary>
    public int IngressHttpPort { get; set; }

    public Uri Address => new($"https://127.0.0.1:{_server.Endpoint.Port}");

    public HttpClient Admin { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        await StartServerAsync();
        foreach (string name in (string[])["default", "kube-system", "kube-node-lease"])
        {
            await SendAsync(Admin, HttpMethod.Post, "/api/v1/namespaces", $$$"""{"metadata":{"name":"{{{name}}}"}}""",
                HttpStatusCode.Created);
        }
    }

    /// <summary>Starts the server, also after a stop. It gets a new address, and <see cref="Admin"/> a new client.</summary>
    public async Task StartServerAsync()
    {
        _server = await ApiServer.StartAsync(Queen, new ApiServerOptions
        {
            Listen = new IPEndPoint(IPAddress.Loopback, 0),
            Tls = new TlsIdentity(Authority.Issue("q1", "hive:queens"), new CertificateTrust(Authority.Certificate)),
            Signer = Authority,
            ServiceAccountKey = ECDsa.Create(ECCurve.NamedCurves.nistP256),
            QueenUrls = () => ["https://127.0.0.1:6443"],
            GrantQueen = () => new QueenGrant("{}", Authority.AuthorityPem, "key", "", "", ""),
            Limits = Limits,
            Time = Time,
            Features = new StandardFeatures(new() { IngressHttpPort = IngressHttpPort, CertificateRound = TimeSpan.FromMilliseconds(100) }),
            Audit = Audit,
            AuditPolicy = AuditPolicy,
            Storage = Storage,
            ServiceRanges = ServiceRanges,
            Objects = Objects,
            KeyFile = KeyFile,
            Timeline = Timeline,
            Rehearsals = Rehearsals,
        });
        Admin = Client(Authority.Issue("admin", "system:masters"));
    }

    public async Task DisposeAsync()
    {
        foreach (HttpClient client in _clients) client.Dispose();
        await StopServerAsync();
    }

    /// <summary>Stops the server in an orderly way. Clients stay.</summary>
    public async Task StopServerAsync() => await _server.DisposeAsync();

    /// <summary>Shows writes of controllers to webhooks and policies.</summary>
    public ValueTask<(IReadOnlyList<HiveObject> Objects, IReadOnlyList<Status?> Refusals)> ReviewAsync(
        params IReadOnlyList<(HiveObject? Old, HiveObject? New)> writes) =>
        _server.ReviewAsync([.. writes.Select(write => new ControllerWrite(write.Old, write.New, ControllerWriter.Shared))],
            CancellationToken.None);

    /// <summary>A client with or without a certificate.</summary>
    public HttpClient Client(X509Certificate2? certificate = null, string? token = null, string scheme = "https")
    {
        var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = (_, _, _, _) => true;
        if (certificate is not null) handler.SslOptions.ClientCertificates = [certificate];
        var client = new HttpClient(handler)
        {
            BaseAddress = new Uri($"{scheme}://127.0.0.1:{_server.Endpoint.Port}"),
            Timeout = Poll.Limit,
        };
        if (token is not null) client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token);
        _clients.Add(client);
        return client;
    }

    /// <summary>Sends a request and checks the status code. Returns the body as JSON.</summary>
    public static async Task<JsonNode> SendAsync(
        HttpClient client, HttpMethod method, string path, string? body = null, HttpStatusCode expected = HttpStatusCode.OK,
        string type = "application/json", string? accept = null)
    {
        using var message = new HttpRequestMessage(method, path);
        if (body is not null)
        {
            message.Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
            if (type.Length > 0) message.Content.Headers.TryAddWithoutValidation("Content-Type", type);
        }
        if (accept is not null) message.Headers.TryAddWithoutValidation("Accept", accept);
        using HttpResponseMessage answer = await client.SendAsync(message);
        string text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == expected, $"{method} {path}: {(int)answer.StatusCode} {text}");
        return text.StartsWith('{') ? JsonNode.Parse(text)! : JsonValue.Create(text)!;
    }

    public Task<JsonNode> GetAsync(string path, HttpStatusCode expected = HttpStatusCode.OK, string? accept = null) =>
        SendAsync(Admin, HttpMethod.Get, path, null, expected, accept: accept);

    public Task<JsonNode> PostAsync(
        string path, string body, HttpStatusCode expected = HttpStatusCode.Created, string type = "application/json") =>
        SendAsync(Admin, HttpMethod.Post, path, body, expected, type);

    /// <summary>Creates an object in the name of the controllers, which may write loopback addresses into endpoints.</summary>
    public async Task<JsonNode> PostAsControllerAsync(string path, string body)
    {
        using HttpClient controller = Client(Authority.Issue("system:kube-controller-manager", "system:masters"));
        return await SendAsync(controller, HttpMethod.Post, path, body, HttpStatusCode.Created);
    }

    public Task<JsonNode> PutAsync(string path, string body, HttpStatusCode expected = HttpStatusCode.OK) =>
        SendAsync(Admin, HttpMethod.Put, path, body, expected);

    public Task<JsonNode> PatchAsync(
        string path, string body, string type = "application/merge-patch+json", HttpStatusCode expected = HttpStatusCode.OK) =>
        SendAsync(Admin, HttpMethod.Patch, path, body, expected, type);

    public Task<JsonNode> DeleteAsync(string path, string? body = null, HttpStatusCode expected = HttpStatusCode.OK) =>
        SendAsync(Admin, HttpMethod.Delete, path, body, expected);
}
