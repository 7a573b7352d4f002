using System.Net;
using Hive.Api.Callers;
using Hive.Api.Certificates;
using Hive.Api.Tests.Hosting;
using Hive.Platform.Certificates;
using Xunit;

namespace Hive.Api.Tests;

/// <summary>A queen's join token gives the keys of the cluster away once.</summary>
public sealed class QueenTokenTests(ApiFixture api) : IClassFixture<ApiFixture>
{
    private const string Path = "/hive/v1/join-queen", Join = "POST " + Path;

    private async Task<HttpClient> MachineAsync(string id) => api.Client(token: await api.JoinTokenAsync(id, Caller.QueenBootstrappers));

    [Fact]
    public async Task Token_is_gone_when_the_keys_arrive()
    {
        HttpClient machine = await MachineAsync("single");

        Assert.Equal("key", (string?)(await machine.AskAsync(Join, 200))["caKey"]);

        await machine.AskAsync(Join, 401);
        await api.GetAsync("/api/v1/namespaces/kube-system/secrets/bootstrap-token-single", HttpStatusCode.NotFound);
    }

    [Fact]
    public async Task Only_one_of_simultaneous_requests_with_a_token_gets_the_keys()
    {
        HttpClient machine = await MachineAsync("racing");
        HttpResponseMessage[] answers = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => machine.PostAsync(Path, null)));

        Assert.Single(answers, answer => answer.IsSuccessStatusCode);
    }

    [Fact]
    public async Task Refused_name_leaves_the_token_valid()
    {
        HttpClient machine = await MachineAsync("second");
        await api.PostAsync("/api/v1/nodes", """{"metadata":{"name":"taken"}}""");

        await machine.AskAsync(Join, 409, """{"name":"q2","drone":"taken"}""");

        await machine.AskAsync(Join, 200, """{"name":"q2","drone":"free"}""");
    }

    [Fact]
    public async Task Name_of_a_restored_node_without_a_machine_is_free()
    {
        HttpClient machine = await MachineAsync("vacant");
        await api.PostAsync("/api/v1/nodes",
            """{"metadata":{"name":"restored"},"status":{"daemonEndpoints":{"kubeletEndpoint":{"Port":10250}}}}""");

        await machine.AskAsync(Join, 200, """{"name":"q2","drone":"restored"}""");
    }

    [Fact]
    public async Task Certificate_with_the_group_of_such_tokens_is_neither_signed_nor_accepted()
    {
        Assert.NotNull(SigningRules.Problem(new CertificateNames("eve", [Caller.QueenBootstrappers]), SigningRules.Clients));
        await api.Client(api.Authority.Issue("system:bootstrap:abcdef", Caller.QueenBootstrappers)).AskAsync(Join, 401);
    }
}
