using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Xunit;
using static Hive.Api.Tests.Hosting.Grants;

namespace Hive.Api.Tests;

/// <summary>What is taken away ends at once, also in open streams and in the past. Each test has a namespace of its own.</summary>
public sealed class RevocationTests(ApiFixture api) : IClassFixture<ApiFixture>, IAsyncLifetime
{
    private readonly string _name = UniqueName.Next("r");

    private string Space => "/api/v1/namespaces/" + _name;

    private string Named => $$$"""{"metadata":{"name":"{{{_name}}}"}}""";

    private string Binding => $"{Rbac}/namespaces/{_name}/rolebindings/{_name}";

    public async Task InitializeAsync()
    {
        await api.PostAsync("/api/v1/namespaces", Named);
        await api.PostAsync(Space + "/secrets", """{"metadata":{"name":"s"}}""");
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("binding")]
    [InlineData("role")]
    [InlineData("account")]
    [InlineData("pod of the token")]
    [InlineData("join token")]
    [InlineData("impersonation")]
    [InlineData("node")]
    public async Task Watch_that_waits_ends_with_the_revocation(string taken)
    {
        (HttpClient caller, Func<Task> revoke) = await CallerAsync(taken);
        await using WatchReader watch = await WatchAsync(caller);

        await revoke();

        Assert.Null(await watch.NextAsync());
    }

    [Theory]
    [InlineData("binding")]
    [InlineData("account")]
    [InlineData("node")]
    [InlineData("pod of the node")]
    public async Task Watch_sends_no_value_that_was_written_after_the_revocation(string taken)
    {
        (HttpClient caller, Func<Task> revoke) = await CallerAsync(taken);
        await using WatchReader watch = await WatchAsync(caller);

        await revoke();
        await api.PatchAsync(Space + "/secrets/s", """{"stringData":{"k":"new"}}""");

        Assert.Contains((string?)(await watch.NextAsync())?["type"], new[] { null, "ERROR" });
    }

    [Fact]
    public async Task Watch_goes_on_if_the_right_outlasts_a_change_of_roles()
    {
        (HttpClient caller, _) = await CallerAsync("account");
        await using WatchReader watch = await WatchAsync(caller);

        await api.GrantAsync("another", _name, Rule("get", "", "pods"));
        await api.PatchAsync($"{Space}/serviceaccounts/{_name}", """{"metadata":{"labels":{"a":"b"}}}""");
        await api.PatchAsync(Space + "/secrets/s", """{"stringData":{"k":"new"}}""");

        Assert.Equal("MODIFIED", (string?)(await watch.NextAsync())!["type"]);
    }

    [Fact]
    public async Task Followed_log_ends_with_the_binding()
    {
        await using WebApplication drone = await DroneDoor.StartAsync(api.Authority, _name, async context =>
        {
            await context.Response.WriteAsync("1\n");
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });
        await api.PostAsync("/api/v1/nodes", DroneDoor.NodeBody(_name, drone));
        await MakePodAsync();
        await api.PatchAsync(Space + "/pods/p/status", """{"status":{"phase":"Running"}}""");
        HttpClient reader = await api.GrantAsync(_name, _name, Rule("get", "", "pods/log"));
        await using WatchReader log = await WatchReader.OpenAsync(reader, Space + "/pods/p/log?follow=true");
        Assert.NotNull(await log.NextAsync());

        await api.DeleteAsync(Binding);

        // Kestrel resets the connection if a write is cancelled, and the first one may not have completed yet.
        Exception? end = await Record.ExceptionAsync(async () => Assert.Null(await log.NextAsync()));
        Assert.True(end is null or IOException, $"{end}");
    }

    [Fact]
    public async Task Queen_tells_a_drone_that_its_caller_was_removed()
    {
        string peer = new JsonObject
        {
            ["certificate"] = api.Authority.Issue($"system:node:{_name}", "system:nodes").ExportCertificatePem(),
        }.ToJsonString();
        HttpClient asker = api.Drone("asker");
        Assert.Equal("", (string?)(await asker.AskAsync("POST /hive/v1/drones/asker/peer", 200, peer))["problem"]);

        await api.Admin.AskAsync($"POST /hive/v1/drones/{_name}/remove", 200);

        Assert.Contains("was removed", (string?)(await asker.AskAsync("POST /hive/v1/drones/asker/peer", 200, peer))["problem"],
            StringComparison.Ordinal);
        await asker.AskAsync("POST /hive/v1/drones/asker/peer", 400, "{}");
    }

    [Theory]
    [InlineData("/history/THEN/api/v1/namespaces/SPACE/secrets/s")]
    [InlineData("/api/v1/namespaces/SPACE/secrets?resourceVersion=THEN&resourceVersionMatch=Exact")]
    [InlineData("/api/v1/namespaces/SPACE/secrets?resourceVersion=THEN&limit=1")]
    [InlineData("/api/v1/namespaces/SPACE/secrets?resourceVersion=THEN&watch=1&timeout=1ms")]
    public async Task Binding_in_a_new_namespace_does_not_reach_the_earlier_one_of_that_name(string form)
    {
        string PathAt(JsonNode secret) => form.Replace("SPACE", _name, StringComparison.Ordinal)
            .Replace("THEN", $"{secret["metadata"]!["resourceVersion"]}", StringComparison.Ordinal);
        string before = PathAt(await api.GetAsync(Space + "/secrets/s"));
        HttpClient tenant = await MakeAnewAsync();
        string since = PathAt(await api.PostAsync(Space + "/secrets", """{"metadata":{"name":"s"}}"""));
        HttpClient auditor = await api.GrantAsync(_name + "-all", "", Rule("get list watch", "", "secrets"));

        await tenant.AskAsync("GET " + before, 410);
        await tenant.AskAsync("GET " + since, 200);
        Assert.True((await auditor.GetAsync(before)).IsSuccessStatusCode);
    }

    [Fact]
    public async Task Versions_of_an_object_begin_with_its_namespace()
    {
        HttpClient tenant = await MakeAnewAsync();

        Assert.Empty((await tenant.AskAsync($"GET /history{Space}/secrets/s", 200))["versions"]!.AsArray());
        Assert.Equal(2, (await api.GetAsync($"/history{Space}/secrets/s"))["versions"]!.AsArray().Count);
    }

    private async Task<HttpClient> MakeAnewAsync()
    {
        await api.DeleteAsync(Space + "/secrets/s");
        await api.DeleteAsync(Space);
        await api.PutAsync(Space + "/finalize", Named);
        await api.PostAsync("/api/v1/namespaces", Named);
        return await api.GrantAsync(_name, _name, Rule("get list watch", "", "secrets"));
    }

    private async Task<WatchReader> WatchAsync(HttpClient caller)
    {
        WatchReader watch = await WatchReader.OpenAsync(caller, Space + "/secrets?watch=1&fieldSelector=metadata.name%3Ds");
        Assert.Equal("ADDED", (string?)(await watch.NextAsync())!["type"]);
        return watch;
    }

    private async Task MakePodAsync()
    {
        await api.PostAsync(Space + "/serviceaccounts", Named);
        await api.PostAsync(Space + "/pods", $$$"""
            {"metadata":{"name":"p"},"spec":{"nodeName":"{{{_name}}}","serviceAccountName":"{{{_name}}}",
            "containers":[{"name":"c","image":"i"}],"imagePullSecrets":[{"name":"s"}]}}
            """);
    }

    /// <summary>A caller who may watch the Secret, and the request that takes this away.</summary>
    private async Task<(HttpClient Caller, Func<Task> Revoke)> CallerAsync(string taken)
    {
        string watching = Rule("watch", "", "secrets"), account = $"{Space}/serviceaccounts/{_name}";
        Func<Task> Deleting(string path) => () => api.DeleteAsync(path + "?gracePeriodSeconds=0");
        await MakePodAsync();
        switch (taken)
        {
            case "binding" or "role":
                return (await api.GrantAsync(_name, _name, watching),
                    Deleting(taken == "role" ? $"{Rbac}/namespaces/{_name}/roles/{_name}" : Binding));
            case "account" or "pod of the token":
                await api.GrantAsync($"system:serviceaccount:{_name}:{_name}", _name, watching);
                JsonNode issued = await api.PostAsync(account + "/token", """{"spec":{"boundObjectRef":{"kind":"Pod","name":"p"}}}""");
                return (api.Client(token: (string)issued["status"]!["token"]!), Deleting(taken == "account" ? account : Space + "/pods/p"));
            case "join token":
                await api.GrantAsync("system:bootstrap:" + _name, _name, watching);
                return (api.Client(token: await api.JoinTokenAsync(_name)),
                    Deleting("/api/v1/namespaces/kube-system/secrets/bootstrap-token-" + _name));
            case "impersonation":
                HttpClient actor = await api.GrantAsync(_name, "", Rule("impersonate", "", "users groups"));
                actor.DefaultRequestHeaders.Add("Impersonate-User", "root");
                actor.DefaultRequestHeaders.Add("Impersonate-Group", "system:masters");
                return (actor, Deleting($"{Rbac}/clusterrolebindings/{_name}"));
            default:
                return (api.Drone(_name),
                    taken == "node" ? () => api.Admin.AskAsync($"POST /hive/v1/drones/{_name}/remove", 200) : Deleting(Space + "/pods/p"));
        }
    }
}
