using System.Text;
using Hive.Client.Kubernetes;
using Hive.Commands.Moving;
using Xunit;

namespace Hive.Tests.Moving;

/// <summary><c>proxy-url</c> and <c>tls-server-name</c> in the kubeconfig of an import.</summary>
public sealed class OldClusterRouteTests
{
    private const string Name = "old.invalid";

    [Theory]
    [InlineData(Name, true)]
    [InlineData("other.invalid", false)]
    [InlineData("", false)]
    public async Task Certificate_is_checked_against_the_tls_server_name(string name, bool isAccepted)
    {
        using var site = new TlsSite(Name, Version);
        await using var server = MockServer.Tcp(site.ServeAsync);

        ApiAnswer answer = await AskAsync(site, $"server: 'https://{server.Address}', tls-server-name: '{name}'");

        Assert.True(answer.Ok == isAccepted, answer.Message);
        Assert.Equal(!isAccepted, answer.Message.Contains("does not name the host", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("ann:secret")]
    public async Task Server_is_reached_through_the_proxy_url(string? login)
    {
        using var site = new TlsSite(Name, Version) { ProxyLogin = login };
        await using var proxy = MockServer.Tcp(site.ProxyAsync);
        string user = login is null ? "" : $"{login}@";

        ApiAnswer answer = await AskAsync(site, $"server: 'https://{Name}:6443', proxy-url: 'http://{user}{proxy.Address}'");

        Assert.True(answer.Ok, answer.Message);
        Assert.Equal($"{Name}:6443", Assert.Single(site.Tunnels));
    }

    [Fact]
    public async Task Proxy_is_asked_for_a_server_on_loopback_and_not_for_the_tls_server_name()
    {
        using var site = new TlsSite(Name, Version);
        await using var proxy = MockServer.Tcp(site.ProxyAsync);
        await using var direct = MockServer.Tcp(site.ServeAsync);

        ApiAnswer answer = await AskAsync(
            site, $"server: 'https://{direct.Address}', tls-server-name: {Name}, proxy-url: 'http://{proxy.Address}'");

        Assert.True(answer.Ok, answer.Message);
        Assert.Equal($"{direct.Address}", Assert.Single(site.Tunnels));
        Assert.Equal(0, direct.Accepted);
    }

    private static byte[]? Version(string path) => path == "/version" ? "{}"u8.ToArray() : null;

    private static async Task<ApiAnswer> AskAsync(TlsSite site, string fields)
    {
        string file = Path.GetTempFileName(), authority = Convert.ToBase64String(Encoding.ASCII.GetBytes(site.AuthorityPem));
        try
        {
            await File.WriteAllTextAsync(file, $$$"""
                current-context: c
                contexts: [{name: c, context: {cluster: c, user: u}}]
                clusters: [{name: c, cluster: {certificate-authority-data: '{{{authority}}}', {{{fields}}} }}]
                users: [{name: u, user: {token: t}}]
                """);
            using OldCluster old = await OldCluster.OpenAsync(file, null, default);
            return await old.GetAsync("/version", default);
        }
        finally
        {
            File.Delete(file);
        }
    }
}
