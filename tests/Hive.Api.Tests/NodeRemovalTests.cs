using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>A removal voids the certificates from before it and no others, whatever the queen's clock says.</summary>
public sealed class NodeRemovalTests : IAsyncLifetime
{
    private const string Own = "/hive/v1/drones/pi";
    private readonly ShiftedClock _clock = new();
    private readonly ApiFixture _api;

    public NodeRemovalTests() => _api = new ApiFixture { Time = _clock };

    public Task InitializeAsync() => _api.InitializeAsync();

    public Task DisposeAsync() => _api.DisposeAsync();

    [Theory]
    [InlineData(120)]
    [InlineData(0)]
    [InlineData(-30)]
    public async Task Node_joins_again_at_once_and_its_earlier_certificates_stay_void(int minutesAhead)
    {
        HttpClient first = await SignAsync(_api.Admin, "/hive/v1/join");
        await RemoveAsync(minutesAhead);
        HttpClient second = await SignAsync(_api.Admin, "/hive/v1/join");
        HttpClient renewed = await SignAsync(second, Own + "/certificate");

        await AskAsync(first, HttpStatusCode.Unauthorized);
        await AskAsync(second, HttpStatusCode.OK);
        await AskAsync(renewed, HttpStatusCode.OK);

        await RemoveAsync(minutesAhead);

        foreach (HttpClient earlier in new[] { first, second, renewed }) await AskAsync(earlier, HttpStatusCode.Unauthorized);
    }

    [Fact]
    public async Task Certificate_from_without_the_store_is_told_to_repeat_a_removal_of_the_future()
    {
        await _api.GetAsync(Own + "/remove", HttpStatusCode.NotFound);
        await RemoveAsync(minutesAhead: 120);
        HttpClient offline = _api.Client(_api.Authority.Issue("system:node:pi", "system:nodes"));

        JsonNode refused = await AskAsync(offline, HttpStatusCode.Unauthorized);

        Assert.Contains("run `hive node remove pi` again", (string?)refused["message"], StringComparison.Ordinal);
        await _api.GetAsync(Own + "/remove");
        await RemoveAsync(minutesAhead: -1);
        await AskAsync(offline, HttpStatusCode.OK);
    }

    private async Task RemoveAsync(int minutesAhead)
    {
        _clock.Shift = TimeSpan.FromMinutes(minutesAhead);
        await ApiFixture.SendAsync(_api.Admin, HttpMethod.Post, Own + "/remove");
        _clock.Shift = TimeSpan.Zero;
    }

    private static Task<JsonNode> AskAsync(HttpClient drone, HttpStatusCode expected) =>
        ApiFixture.SendAsync(drone, HttpMethod.Get, "/api/v1/nodes", null, expected);

    private async Task<HttpClient> SignAsync(HttpClient caller, string path)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string request = new CertificateRequest("CN=pi", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
        JsonNode signed = await ApiFixture.SendAsync(
            caller, HttpMethod.Post, path, new JsonObject { ["node"] = "pi", ["csr"] = request }.ToJsonString());
        return _api.Client(X509Certificate2.CreateFromPem((string)signed["certificate"]!, key.ExportPkcs8PrivateKeyPem()));
    }
}
