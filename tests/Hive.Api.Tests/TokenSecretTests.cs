using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>Tokens without an expiry time in Secrets, for programs outside of the cluster.</summary>
public sealed class TokenSecretTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Space = "/api/v1/namespaces/default", Reviews = "/apis/authentication.k8s.io/v1/selfsubjectreviews";
    private readonly string _name = UniqueName.Next("t");

    private string Manifest =>
        $$$"""{"apiVersion":"v1","kind":"Secret","metadata":{"name":"{{{_name}}}","annotations":{"kubernetes.io/service-account.name":"{{{_name}}}"}},"type":"kubernetes.io/service-account-token"}""";

    [Fact]
    public async Task Token_secret_gets_a_token_that_is_invalid_after_the_secret_is_deleted()
    {
        await api.PostAsync($"{Space}/serviceaccounts", $$$"""{"metadata":{"name":"{{{_name}}}"}}""");
        JsonNode secret = await api.PostAsync($"{Space}/secrets", Manifest);
        Assert.Equal("default", Text(secret, "namespace"));
        Assert.StartsWith("-----BEGIN CERTIFICATE-----", Text(secret, "ca.crt"), StringComparison.Ordinal);
        HttpClient program = api.Client(token: Text(secret, "token"));
        JsonNode self = await ApiFixture.SendAsync(program, HttpMethod.Post, Reviews, "{}", HttpStatusCode.Created);
        Assert.Equal($"system:serviceaccount:default:{_name}", (string?)self["status"]!["userInfo"]!["username"]);

        await ApiFixture.SendAsync(api.Admin, HttpMethod.Delete, $"{Space}/secrets/{_name}");
        await ApiFixture.SendAsync(program, HttpMethod.Post, Reviews, "{}", HttpStatusCode.Unauthorized);
    }

    [Fact]
    public async Task Token_secret_keeps_its_token_when_its_manifest_is_applied_again()
    {
        await api.PostAsync($"{Space}/serviceaccounts", $$$"""{"metadata":{"name":"{{{_name}}}"}}""");
        string token = Text(await api.PostAsync($"{Space}/secrets", Manifest), "token");
        Assert.Equal(token, Text(await ApiFixture.SendAsync(api.Admin, HttpMethod.Put, $"{Space}/secrets/{_name}", Manifest), "token"));
    }

    [Fact]
    public async Task Token_secret_for_a_missing_account_is_rejected()
    {
        JsonNode error = await ApiFixture.SendAsync(api.Admin, HttpMethod.Post, $"{Space}/secrets", Manifest, HttpStatusCode.Forbidden);
        Assert.Equal(
            $"secrets \"{_name}\" is forbidden: serviceaccount \"{_name}\" not found: create the service account before its token",
            (string?)error["message"]);
    }

    private static string Text(JsonNode secret, string key) =>
        Encoding.UTF8.GetString(Convert.FromBase64String((string)secret["data"]![key]!));
}
