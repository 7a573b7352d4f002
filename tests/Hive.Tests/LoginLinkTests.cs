using System.Text.Json.Nodes;
using Hive.Context;
using Xunit;

namespace Hive.Tests;

public sealed class LoginLinkTests
{
    [Theory]
    [InlineData("id.example.com", "openid", "null", "")]
    [InlineData("id.example.com", "openid offline_access", "{}", "&prompt=consent")]
    [InlineData("id.example.com", "openid offline_access", """{"prompt":"","kc_idp_hint":"a&b"}""", "&kc_idp_hint=a%26b")]
    [InlineData("login.microsoftonline.com", "openid offline_access", "{}", "")]
    [InlineData("accounts.google.com", "openid email", "{}", "&prompt=consent&access_type=offline")]
    public void Link_asks_for_renewal_as_the_provider_needs_it(string host, string scope, string parameters, string end)
    {
        var provider = new JsonObject
        {
            ["authorization"] = $"https://{host}/authorize",
            ["scope"] = scope,
            ["parameters"] = JsonNode.Parse(parameters),
        };

        Assert.EndsWith("S256" + end, BrowserLogin.LinkOf(provider, "http://localhost", "state", "verifier"), StringComparison.Ordinal);
    }
}
