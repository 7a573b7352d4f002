using System.Text.Json.Nodes;
using Hive.Api.Tests.Hosting;
using Hive.Features.Usage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace Hive.Api.Tests;

public sealed class UsageTests : IAsyncLifetime
{
    private const string OfDatabase = "GET /hive/v1/usage?namespace=default&kind=StatefulSet&name=db";

    private readonly ApiFixture _api = new() { Limits = new() { WriteTimeout = Poll.Limit, UsageEvery = TimeSpan.FromMilliseconds(200) } };

    public Task InitializeAsync() => _api.InitializeAsync();

    public Task DisposeAsync() => _api.DisposeAsync();

    [Fact]
    public async Task The_past_of_a_workload_is_for_those_who_may_list_its_metrics()
    {
        await using WebApplication door = await DroneDoor.StartAsync(_api.Authority, "one", context => context.Response.WriteAsync("""
            {"pods":[{"podRef":{"namespace":"default","name":"db-0"},"containers":[
              {"name":"c","cpu":{"usageNanoCores":250000000},"memory":{"workingSetBytes":2048}},
              {"name":"d","cpu":{"usageNanoCores":250000000},"memory":{"workingSetBytes":1024}}]}]}
            """));
        await _api.PostAsync("/api/v1/nodes", DroneDoor.NodeBody("one", door));
        await _api.PostAsync("/api/v1/namespaces/default/pods", """
            {"metadata":{"name":"db-0",
              "ownerReferences":[{"apiVersion":"apps/v1","kind":"StatefulSet","name":"db","uid":"1","controller":true}]},
             "spec":{"nodeName":"one","containers":[{"name":"c","image":"x"}]}}
            """);
        HttpClient ada = await _api.GrantAsync("ada", "default", Grants.Rule("list", "metrics.k8s.io", "pods"));

        JsonArray samples = [];
        await Poll.UntilAsync(async () => (samples = (await ada.AskAsync(OfDatabase, 200))["samples"]!.AsArray()).Count > 1, "two samples");

        Assert.Equal((0.5, 3072), ((double)samples[0]!["cpu"]!, (int)samples[0]!["memory"]!));
        foreach (string query in (string[])["kind=Node", "kind=Pod", "kind=Pod&namespace=kube-system"])
        {
            await ada.AskAsync($"GET /hive/v1/usage?{query}", 403);
        }
    }

    [Fact]
    public void One_day_is_kept()
    {
        var history = new UsageHistory();
        UsageSubject lasting = new("", "Node", "a"), gone = new("", "Node", "b");
        history.Add(0, [(gone, 1, 1)]);
        for (uint hour = 1; hour <= 30; hour++) history.Add(hour * 3600, [(lasting, 1, 2), (lasting, 3, 4)]);

        Assert.Equal(Enumerable.Range(6, 25).Select(hour => new UsageSample((uint)hour * 3600, 4, 6)), history.Of(lasting));
        Assert.Empty(history.Of(gone));
    }

    [Fact]
    public void The_pods_of_one_namespace_do_not_push_out_other_series()
    {
        var history = new UsageHistory(most: 10, mostInNamespace: 5);
        UsageSubject[] crowd = [.. Enumerable.Range(0, 100).Select(at => new UsageSubject("a", "Pod", $"p{at}"))];
        UsageSubject[] others = [new("a", "Deployment", "web"), new("b", "Pod", "quiet")];
        history.Add(1, crowd.Concat(others).Select(subject => (subject, 1f, 1f)));

        Assert.All(others, subject => Assert.Single(history.Of(subject)));
        Assert.Equal(4, crowd.Sum(subject => history.Of(subject).Count));
    }
}
