using System.Net.Sockets;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Commands.Moving;
using Hive.Configuration;
using Hive.TestKit;
using Hive.Transfer;
using Hive.Transfer.Moving;
using Xunit;

namespace Hive.Tests.Moving;

/// <summary>The kubeconfig of the old cluster, and the reading of its objects.</summary>
public sealed class OldClusterTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-old-").FullName;
    private readonly MockServer _server = MockServer.Tcp();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private Task<OldCluster> OpenAsync(string user)
    {
        string file = Path.Combine(_folder, "config");
        File.WriteAllText(file, $$$"""
            current-context: c
            contexts: [{name: c, context: {cluster: c, user: u}}]
            clusters: [{name: c, cluster: {server: 'http://{{{_server.Address}}}/k8s/clusters/one'}}]
            users: [{name: u, user: { {{{user}}} }}]
            """);
        return OldCluster.OpenAsync(file, null, default);
    }

    /// <summary>Answers one request, and returns its head.</summary>
    private async Task<string> AnswerAsync(string status, string body)
    {
        using Socket connection = await _server.NextAsync();
        return await MockHttp.AnswerAsync(connection, status, body, default).WaitAsync(Poll.Limit);
    }

    [Fact]
    public async Task Token_of_an_exec_plugin_is_sent()
    {
        using OldCluster old = await OpenAsync("""
            exec: {apiVersion: client.authentication.k8s.io/v1, command: sh, interactiveMode: Never, env: [{name: WHO, value: ann}],
              args: [-c, 'case $KUBERNETES_EXEC_INFO in *ExecCredential*) echo "{\"status\":{\"token\":\"of-$WHO\"}}";; esac']}
            """);

        Task<string> request = AnswerAsync("200 OK", "{}");

        Assert.True((await old.GetAsync("/version", default)).Ok);
        Assert.StartsWith("GET /k8s/clusters/one/version ", await request, StringComparison.Ordinal);
        Assert.Contains("Authorization: Bearer of-ann\n", await request, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("exec: {command: ./missing, installHint: Get it from your cloud}", "cannot be started. Get it from your cloud")]
    [InlineData("exec: {command: 'false'}", "ended with 1")]
    [InlineData("exec: {command: echo, args: [hello]}", "printed no ExecCredential")]
    [InlineData("auth-provider: {name: gcp}", "has auth-provider")]
    [InlineData("client-certificate-data: aGk=, client-key-data: aGk=", "cannot be used")]
    [InlineData("client-certificate: missing.crt, client-key: missing.key", "missing.crt")]
    [InlineData("tokenFile: missing.token", "missing.token")]
    public async Task Unusable_credentials_are_explained(string user, string reason) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<UsageException>(() => OpenAsync(user))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Page_that_is_no_api_is_an_error()
    {
        using OldCluster old = await OpenAsync("token: t");

        Task<string> request = AnswerAsync("200 OK", "<html>");

        Assert.Equal("the answer is not from a Kubernetes API", (await old.GetAsync("/version", default)).Message);
        await request;
    }

    [Theory]
    [InlineData("/api/v1/secrets", 403, "who may list all objects")]
    [InlineData("/api/v1/secrets", 500, "cannot read secrets")]
    [InlineData("/apis/a.test/v1/things", 500, null)]
    public async Task Only_a_custom_resource_whose_server_fails_may_be_missing(string failing, int code, string? error)
    {
        const string Verbs = "\"verbs\":[\"list\",\"create\"]";
        Task<ApiAnswer> GetAsync(string path, CancellationToken cancellation) => Task.FromResult(new ApiAnswer(
            path.Split('?')[0] == failing ? code : 200, JsonNode.Parse(path.Split('?')[0] switch
            {
                "/apis" => """{"groups":[{"name":"a.test","versions":[{"version":"v1"}]}]}""",
                "/api/v1" => $$"""{"resources":[{"name":"secrets","kind":"Secret",{{Verbs}}}]}""",
                "/apis/a.test/v1" => $$"""{"resources":[{"name":"things","kind":"Thing",{{Verbs}}}]}""",
                "/apis/apiextensions.k8s.io/v1/customresourcedefinitions" => """{"items":[{"metadata":{"name":"things.a.test"}}]}""",
                _ => "{}",
            })!.AsObject(), Fate.Answered, ""));

        Task<ClusterContent> reading = ClusterContent.ReadAsync(GetAsync, null, default);

        if (error is null) Assert.Equal("things.a.test", Assert.Single((await reading).Unread).Resource);
        else Assert.Contains(error, (await Assert.ThrowsAsync<ReadFailure>(() => reading)).Message, StringComparison.Ordinal);
    }
}
