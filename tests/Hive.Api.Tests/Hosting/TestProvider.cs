using System.Buffers.Text;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Tests.Hosting;

/// <summary>An OpenID Connect provider that signs any claims, also wrong ones.</summary>
public sealed class TestProvider
{
    private WebApplication _server = null!;
    private int _fetches;

    public TestAuthority Authority { get; } = new();

    public string Issuer => _server.Urls.First();

    public RSA Key { get; set; } = TestKeys.CopyRsa();

    public bool IsAway { get; set; }

    public int Fetches => _fetches;

    /// <summary>The header Authorization and the body of the last request for a token.</summary>
    public string Redeemed { get; private set; } = "";

    public async Task StartAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        var certificate = Authority.Issue("provider");
        builder.WebHost.UseKestrelCore().UseKestrelHttpsConfiguration()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate)));
        _server = builder.Build();
        _server.Run(ServeAsync);
        await _server.StartAsync();
    }

    public Task StopAsync() => _server.DisposeAsync().AsTask();

    /// <param name="changes">A JSON object of claims that replace those of a valid token. A null removes one.</param>
    public string Token(string changes = "{}", string algorithm = "RS256", Func<byte[], byte[]>? sign = null)
    {
        var claims = new JsonObject { ["iss"] = Issuer, ["aud"] = "hive", ["sub"] = "17", ["exp"] = 4_000_000_000, ["iat"] = 1 };
        foreach ((string name, JsonNode? value) in JsonNode.Parse(changes)!.AsObject())
        {
            if (value is null) claims.Remove(name);
            else claims[name] = value.DeepClone();
        }
        string text = $"{Encode($$"""{"alg":"{{algorithm}}"}""")}.{Encode(claims.ToJsonString())}";
        sign ??= bytes => Key.SignData(bytes, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        return $"{text}.{Base64Url.EncodeToString(sign(Encoding.ASCII.GetBytes(text)))}";
    }

    private static string Encode(string text) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(text));

    private async Task ServeAsync(HttpContext http)
    {
        http.Response.StatusCode = IsAway ? 502 : 200;
        if (IsAway) return;
        await http.Response.WriteAsync(http.Request.Path.Value switch
        {
            "/keys" => Keys(),
            "/token" => await RedeemAsync(http),
            _ => $$"""
                {"issuer":"{{Issuer}}","authorization_endpoint":"{{Issuer}}/auth","token_endpoint":"{{Issuer}}/token",
                "jwks_uri":"{{Issuer}}/keys","scopes_supported":["openid","email","phone"]}
                """,
        });
    }

    private string Keys()
    {
        Interlocked.Increment(ref _fetches);
        RSAParameters key = Key.ExportParameters(includePrivateParameters: false);
        (string modulus, string exponent) = (Base64Url.EncodeToString(key.Modulus), Base64Url.EncodeToString(key.Exponent));
        return $$"""{"keys":[{"kty":"RSA","n":"{{modulus}}","e":"{{exponent}}"}]}""";
    }

    private async Task<string> RedeemAsync(HttpContext http)
    {
        using var body = new StreamReader(http.Request.Body);
        Redeemed = $"{http.Request.Headers.Authorization} {await body.ReadToEndAsync()}".Trim();
        if (Redeemed.Contains("code=good", StringComparison.Ordinal)) return $$"""{"id_token":"{{Token()}}","access_token":"private"}""";
        http.Response.StatusCode = 400;
        return """{"error":"invalid_grant"}""";
    }
}
