using System.Text;
using Google.Protobuf;
using Hive.Etcd.Messages;
using Hive.Etcd.Rpc;
using Hive.Etcd.Tests.Wire;

namespace Hive.Etcd.Tests;

/// <summary>
/// Simple tokens like in etcd: valid on every member, extended by each use, and expired after their
/// time.
/// </summary>
public sealed class TokenTests : ServerFixture
{
    private const string Auth = "/etcdserverpb.Auth/";

    protected override EtcdServerOptions Options => base.Options with { AuthToken = AuthTokenKind.Simple };

    private async Task EnableAsync()
    {
        await MustAsync("UserAdd", new AuthUserAddRequest { Name = "root", Password = "r" });
        await MustAsync("RoleAdd", new AuthRoleAddRequest { Name = "root" });
        await MustAsync("UserGrantRole", new AuthUserGrantRoleRequest { User = "root", Role = "root" });
        await MustAsync("AuthEnable", new AuthEnableRequest());
    }

    private async Task MustAsync(string method, IMessage request, string? token = null)
    {
        (string, string)[] metadata = token is null ? [] : [("token", token)];
        var answer = await Client.CallAsync(Auth + method, request, AuthEnableResponse.Parser, metadata);
        Assert.Equal((RpcCode.Ok, ""), (answer.Code, answer.Message));
    }

    private static async Task<string> TokenAsync(WireClient client, string name = "root", string password = "r")
    {
        var request = new AuthenticateRequest { Name = name, Password = password };
        return (await client.CallAsync(Auth + "Authenticate", request, AuthenticateResponse.Parser)).Response!.Token;
    }

    private static async Task<(RpcCode Code, string Message)> GetAsync(WireClient client, string token)
    {
        var answer = await client.CallAsync("/etcdserverpb.KV/Range", new RangeRequest { Key = Bytes("a") },
            RangeResponse.Parser, ("token", token));
        return (answer.Code, answer.Message);
    }

    [Fact]
    public async Task Simple_token_has_the_format_of_etcd_and_works_on_every_member()
    {
        await EnableAsync();
        var token = await TokenAsync(Client);
        Assert.Matches("^[a-zA-Z]{16}\\.[0-9]+$", token);
        await using var other = await EtcdServer.StartAsync(Queen, base.Options, CancellationToken.None);
        using var client = new WireClient(new Uri($"http://{other.Endpoints[0].Address}"));
        Assert.Equal((RpcCode.Ok, ""), await GetAsync(client, token));
        var signed = await TokenAsync(client);
        Assert.Equal(2, signed.Count(c => c == '.'));
        Assert.Equal((RpcCode.Ok, ""), await GetAsync(Client, signed));
    }

    [Theory]
    [InlineData("aaaaaaaaaaaaaaaa.1")]
    [InlineData("aaaaaaaaaaaaaaaa.")]
    [InlineData("aaaaaaaaaaaaaaaa.x")]
    [InlineData("nonsense")]
    public async Task Unknown_token_is_rejected(string token)
    {
        await EnableAsync();
        Assert.Equal((RpcCode.Unauthenticated, "etcdserver: invalid auth token"), await GetAsync(Client, token));
    }

    [Fact]
    public async Task Token_expires_only_if_it_is_not_used()
    {
        await EnableAsync();
        string unused = await TokenAsync(Client), used = await TokenAsync(Client);
        Queen.Ahead = TimeSpan.FromSeconds(200);
        Assert.Equal(RpcCode.Ok, (await GetAsync(Client, used)).Code);
        await Poll.UntilAsync(
            () => Queen.Store.Snapshot().Records(Encoding.ASCII.GetBytes("etcd/token/")).Max(record => record.Version) == 2,
            "the renewal of the token");
        Queen.Ahead = TimeSpan.FromSeconds(400);
        Assert.Equal((RpcCode.Unauthenticated, "etcdserver: invalid auth token"), await GetAsync(Client, unused));
        Assert.Equal(RpcCode.Ok, (await GetAsync(Client, used)).Code);
    }

    [Fact]
    public async Task New_password_invalidates_simple_tokens()
    {
        await EnableAsync();
        var token = await TokenAsync(Client);
        await MustAsync("UserChangePassword", new AuthUserChangePasswordRequest { Name = "root", Password = "new" }, token);
        Assert.Equal((RpcCode.Unauthenticated, "etcdserver: invalid auth token"), await GetAsync(Client, token));
    }

    [Fact]
    public async Task Member_that_lags_catches_up_before_it_rejects_a_token()
    {
        await EnableAsync();
        var before = Queen.Reads;
        // A write, because it needs no read barrier.
        var answer = await Client.CallAsync("/etcdserverpb.KV/Put", new PutRequest { Key = Bytes("a") }, PutResponse.Parser,
            ("token", "aaaaaaaaaaaaaaaa.9"));
        Assert.Equal(RpcCode.Unauthenticated, answer.Code);
        Assert.Equal(before + 1, Queen.Reads);
    }

    [Fact]
    public async Task Password_can_be_set_as_a_bcrypt_hash()
    {
        var hash = Convert.ToBase64String(Encoding.ASCII.GetBytes(BCrypt.Net.BCrypt.HashPassword("secret", 4)));
        await MustAsync("UserAdd", new AuthUserAddRequest { Name = "u", HashedPassword = hash });
        await EnableAsync();
        Assert.NotEqual("", await TokenAsync(Client, "u", "secret"));
        var wrong = await Client.CallAsync(Auth + "Authenticate", new AuthenticateRequest { Name = "u", Password = hash },
            AuthenticateResponse.Parser);
        Assert.Equal((RpcCode.InvalidArgument, "etcdserver: authentication failed, invalid user ID or password"),
            (wrong.Code, wrong.Message));
        var root = await TokenAsync(Client);
        await MustAsync("UserChangePassword", new AuthUserChangePasswordRequest { Name = "u", Password = "plain" }, root);
        Assert.NotEqual("", await TokenAsync(Client, "u", "plain"));
    }

    [Theory]
    [InlineData("not base64!")]
    [InlineData("bm8gaGFzaA==")]
    public async Task Invalid_password_hash_is_rejected(string hash)
    {
        var answer = await Client.CallAsync(Auth + "UserAdd", new AuthUserAddRequest { Name = "u", HashedPassword = hash },
            AuthUserAddResponse.Parser);
        Assert.Equal(RpcCode.InvalidArgument, answer.Code);
    }
}
