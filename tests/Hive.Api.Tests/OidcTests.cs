using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>ID tokens of a provider. Each test has a server and a provider of its own.</summary>
public sealed class OidcTests : IAsyncLifetime
{
    private const string Email = """{"oidcUsernameClaim":"email"}""", Groups = """{"oidcUsernamePrefix":"-","oidcGroupsClaim":"groups"}""";
    private const string Login = "/hive/v1/login", Code = """{"code":"good","verifier":"v","redirect":"r"}""";
    private readonly TestProvider _provider = new();
    private readonly SkippingClock _clock = new();
    private ApiFixture _api = null!;

    public async Task InitializeAsync()
    {
        _api = new ApiFixture { Time = _clock };
        await _api.InitializeAsync();
        await _provider.StartAsync();
        await SetAsync(new JsonObject
        {
            ["oidcIssuer"] = _provider.Issuer,
            ["oidcClientId"] = "hive",
            ["oidcAuthority"] = _provider.Authority.AuthorityPem,
        }.ToJsonString());
    }

    public Task DisposeAsync() => Task.WhenAll(_api.DisposeAsync(), _provider.StopAsync());

    [Theory]
    [InlineData("{}", "{}", "ISSUER#17")]
    [InlineData("{}", """{"aud":["other","hive"],"groups":["unread"]}""", "ISSUER#17")]
    [InlineData("""{"oidcUsernamePrefix":"id:"}""", "{}", "id:17")]
    [InlineData(Email, """{"email":"a@example.com"}""", "a@example.com")]
    [InlineData(Email, """{"email":"a@example.com","email_verified":true}""", "a@example.com")]
    [InlineData(Groups, """{"groups":["Ops","hive:admins"]}""", "17 Ops hive:admins")]
    [InlineData(Groups, """{"groups":"one"}""", "17 one")]
    [InlineData("""{"oidcGroupsClaim":"r","oidcGroupsPrefix":"o:"}""", """{"r":["system:masters"]}""", "ISSUER#17 o:system:masters")]
    [InlineData("""{"oidcRequiredClaims":"hd=Ex=1"}""", """{"hd":"Ex=1"}""", "ISSUER#17")]
    public async Task Claims_give_the_user_and_the_groups(string settings, string claims, string expected)
    {
        await SetAsync(settings);

        JsonNode user = (await WhoAsync(_provider.Token(claims), 201))["status"]!["userInfo"]!;

        Assert.Equal(expected.Replace("ISSUER", _provider.Issuer, StringComparison.Ordinal) + " system:authenticated",
            $"{user["username"]} {string.Join(' ', user["groups"]!.AsArray().Select(group => $"{group}"))}");
    }

    [Theory]
    [InlineData("{}", """{"exp":1000}""", "has expired")]
    [InlineData("{}", """{"exp":null}""", "has no end")]
    [InlineData("{}", """{"nbf":3999999999}""", "not valid yet")]
    [InlineData("{}", """{"aud":"other"}""", "not for the client")]
    [InlineData("{}", """{"aud":null}""", "not for the client")]
    [InlineData("{}", """{"iss":"https://other.example"}""", "Unauthorized")]
    [InlineData("{}", """{"iss":7}""", "Unauthorized")]
    [InlineData("{}", """{"exp":1e300,"sub":""}""", "Unauthorized")]
    [InlineData("""{"oidcClientId":null}""", "{}", "Unauthorized")]
    [InlineData(Email, "{}", "no text in the claim \"email\"")]
    [InlineData(Email, """{"email":"a@example.com","email_verified":false}""", "not verified")]
    [InlineData(Email, """{"email":"system:node:n1"}""", "reserved")]
    [InlineData(Groups, """{"groups":["system:masters"]}""", "reserved")]
    [InlineData(Groups, """{"groups":["hive:queens"]}""", "reserved")]
    [InlineData(Groups, """{"sub":"hive:queen:q1"}""", "reserved")]
    [InlineData(Groups, """{"groups":[1]}""", "neither a text nor a list")]
    [InlineData(Groups, """{"_claim_names":{"groups":"src1"}}""", "where its groups can be fetched")]
    [InlineData("""{"oidcRequiredClaims":"hd=a"}""", """{"hd":"A"}""", "oidcRequiredClaims")]
    public async Task Token_with_a_wrong_claim_is_refused_with_the_reason(string settings, string claims, string reason)
    {
        await SetAsync(settings);

        Assert.Contains(reason, (string?)(await WhoAsync(_provider.Token(claims), 401))["message"], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_failed_logins_use_up_the_attempts_of_an_address()
    {
        HttpClient anybody = _api.Client();
        _clock.Stop();
        for (int attempt = 0; attempt < _api.Limits.FailedLoginsPerAddress; attempt++)
        {
            await anybody.AskAsync($"POST {Login}", 200, Code);
            await anybody.AskAsync($"POST {Login}", 401, """{"refreshToken":"wrong"}""");
        }

        await anybody.AskAsync($"POST {Login}", 429, """{"refreshToken":"withheld"}""");

        Assert.DoesNotContain("withheld", _provider.Redeemed, StringComparison.Ordinal);
        _clock.Skip(TimeSpan.FromMinutes(1));
        await anybody.AskAsync($"POST {Login}", 200, Code);
    }

    [Fact]
    public async Task Forged_tokens_are_refused_and_do_not_each_cause_a_fetch()
    {
        using var other = RSA.Create(2048);
        await WhoAsync(_provider.Token(), 201);
        _clock.Stop();
        int before = _provider.Fetches;

        await WhoAsync(_provider.Token(sign: text => other.SignData(text, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)), 401);
        await WhoAsync(_provider.Token(algorithm: "none", sign: _ => []), 401);
        byte[] published = _provider.Key.ExportRSAPublicKey();
        await WhoAsync(_provider.Token(algorithm: "HS256", sign: text => HMACSHA256.HashData(published, text)), 401);
        foreach (string malformed in (string[])["a.b.c", "..", "e30.e30.", "e30.W10.e30", "a.b.c.d.e", "e30.e30.e30.e30.e30"])
        {
            await WhoAsync(malformed, 401);
        }

        Assert.InRange(_provider.Fetches, before, before + 1);
    }

    [Fact]
    public async Task New_key_is_fetched_for_its_first_token_and_a_withdrawn_key_ends()
    {
        string first = _provider.Token();
        await WhoAsync(first, 201);

        _provider.Key = RSA.Create(2048);
        _clock.Skip(TimeSpan.FromSeconds(6));
        string second = _provider.Token();
        await WhoAsync(second, 201);
        await WhoAsync(first, 401);

        _provider.Key = RSA.Create(2048);
        _clock.Skip(TimeSpan.FromMinutes(11));
        // The first token waits only briefly for the fetch that it causes. One with an unknown key waits until that has ended.
        await _api.Client(token: second).GetAsync("/version");
        await WhoAsync(first, 401);
        await WhoAsync(second, 401);
    }

    [Fact]
    public async Task Known_keys_serve_while_the_provider_is_away()
    {
        _provider.IsAway = true;
        Assert.Contains("with 502", (string?)(await WhoAsync(_provider.Token(), 502))["message"], StringComparison.Ordinal);
        _provider.IsAway = false;
        _clock.Skip(TimeSpan.FromSeconds(6));
        await WhoAsync(_provider.Token(), 201);

        _provider.IsAway = true;
        _clock.Skip(TimeSpan.FromHours(1));

        await WhoAsync(_provider.Token(), 201);
    }

    [Fact]
    public async Task Watch_ends_when_the_provider_is_taken_away()
    {
        await SetAsync(Groups);
        await _api.GrantAsync("17", "", Grants.Rule("watch", "", "secrets"));
        await using WatchReader watch = await WatchReader.OpenAsync(_api.Client(token: _provider.Token()), "/api/v1/secrets?watch=1");

        await SetAsync("""{"oidcIssuer":null}""");

        Assert.Null(await watch.NextAsync());
    }

    [Theory]
    [InlineData("[]", true)]
    [InlineData("""["vault"]""", false)]
    public async Task Token_review_knows_the_person_for_the_audience_of_the_API(string audiences, bool isKnown)
    {
        JsonNode review = await _api.PostAsync("/apis/authentication.k8s.io/v1/tokenreviews",
            $$$"""{"spec":{"token":"{{{_provider.Token()}}}","audiences":{{{audiences}}}}}""");

        Assert.Equal(isKnown, (bool?)review["status"]!["authenticated"] == true);
    }

    [Fact]
    public async Task Code_is_changed_for_the_ID_token_with_the_secret_of_the_client()
    {
        HttpClient anybody = _api.Client();
        Assert.Equal("openid email", (string?)(await anybody.AskAsync($"GET {Login}", 200))["scope"]);
        await anybody.AskAsync($"POST {Login}", 200, Code);
        Assert.Equal("grant_type=authorization_code&code=good&code_verifier=v&redirect_uri=r&client_id=hive", _provider.Redeemed);
        await _api.PostAsync("/api/v1/namespaces/kube-system/secrets",
            """{"metadata":{"name":"hive-oidc"},"stringData":{"clientSecret":"s:1\n"}}""");

        JsonNode answer = await anybody.AskAsync($"POST {Login}", 200, Code);

        Assert.StartsWith($"Basic {Convert.ToBase64String("hive:s%3A1"u8)} grant_type", _provider.Redeemed, StringComparison.Ordinal);
        Assert.DoesNotContain("private", answer.ToJsonString(), StringComparison.Ordinal);
        await WhoAsync((string)answer["token"]!, 201);
    }

    [Theory]
    [InlineData("{}", """{"code":"good","redirect":"r"}""", 400, "verifier")]
    [InlineData("{}", "[", 400, "JSON object")]
    [InlineData("{}", """{"refreshToken":"old"}""", 401, "invalid_grant")]
    [InlineData(Email, Code, 401, "oidcUsernameClaim")]
    [InlineData("""{"oidcAuthority":null}""", Code, 502, "oidcAuthority")]
    [InlineData("""{"oidcIssuer":"ISSUER/"}""", Code, 502, "exactly that text")]
    [InlineData("""{"oidcIssuer":null}""", Code, 404, "no login provider")]
    public async Task Failed_login_says_why(string settings, string body, int code, string reason)
    {
        await SetAsync(settings.Replace("ISSUER", _provider.Issuer, StringComparison.Ordinal));

        Assert.Contains(reason, (string?)(await _api.Client().AskAsync($"POST {Login}", code, body))["message"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"oidcIssuer":"http://id.example.com"}""")]
    [InlineData("""{"oidcIssuer":"https://id.example.com?a=b"}""")]
    [InlineData("""{"oidcAuthority":"/etc/ca.crt"}""")]
    [InlineData("""{"oidcUsernameClaim":""}""")]
    [InlineData("""{"oidcRequiredClaims":"hd"}""")]
    public Task Wrong_setting_is_refused(string settings) => _api.Admin.AskAsync("PATCH /hive/v1/settings", 400, settings);

    private Task<JsonNode> SetAsync(string settings) => _api.Admin.AskAsync("PATCH /hive/v1/settings", 200, settings);

    private Task<JsonNode> WhoAsync(string token, int code) =>
        _api.Client(token: token).AskAsync("POST /apis/authentication.k8s.io/v1/selfsubjectreviews", code, "{}");

    /// <summary>Changes only the measuring of durations.</summary>
    private sealed class SkippingClock : TimeProvider
    {
        private long _skipped, _stoppedAt;

        public override long GetTimestamp() => (_stoppedAt > 0 ? _stoppedAt : base.GetTimestamp()) + _skipped;

        public void Skip(TimeSpan span) => _skipped += (long)span.TotalSeconds * TimestampFrequency;

        public void Stop() => _stoppedAt = base.GetTimestamp();
    }
}
