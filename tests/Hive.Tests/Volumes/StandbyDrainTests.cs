using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Operations;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Volumes;

/// <summary>The class is its own server. It refuses each path that has no answer.</summary>
public sealed class StandbyDrainTests : HttpMessageHandler
{
    private readonly Dictionary<string, JsonNode> _answers = [];

    [Theory]
    [InlineData("nodes/n1")]
    [InlineData("persistentvolumes")]
    public async Task Role_that_may_only_drain_gets_a_warning(string forbidden)
    {
        AddUsedVolume(standby: "n2");
        _answers.Remove(forbidden);

        Assert.Contains("cannot wait", await DrainAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Known_volume_that_cannot_be_checked_stops_the_command()
    {
        AddUsedVolume(standby: "n2");
        _answers.Remove("namespaces/shop/pods");

        await Assert.ThrowsAsync<VolumeFailure>(DrainAsync);
    }

    [Theory]
    [InlineData(null, "shop/orders has no standby")]
    [InlineData("n2", "still uses the claim shop/orders")]
    public async Task Volume_that_cannot_leave_the_node_is_named(string? standby, string warning)
    {
        AddUsedVolume(standby);

        Assert.Contains(warning, await DrainAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("removed", true)]
    [InlineData("n2", false)]
    public async Task Claim_without_another_node_is_a_last_copy(string? standby, bool isLast)
    {
        AddUsedVolume(standby);

        StandbyHandover handover = await AskAsync(facts => StandbyHandover.Of(facts, "n1", TimeSpan.Zero));

        Assert.Equal(isLast ? ["shop/orders"] : [], handover.LastCopies);
    }

    [Theory]
    [InlineData(false, null, "n2 has no copy of its claim orders yet")]
    [InlineData(true, null, "is evicted. Its data moves to the standby on n2")]
    [InlineData(true, "n2", "is evicted. Its data moves to the standby on n2")]
    [InlineData(true, "n3", "n2, the standby of its claim orders, takes no pods")]
    public async Task Drain_evicts_a_pod_only_when_its_standby_has_a_copy(bool hasCopy, string? openNode, string expected)
    {
        AddUsedVolume("n2", hasCopy);
        if (openNode is not null)
        {
            _answers["nodes"] = Parse("{'items':[{'metadata':{'name':'" + openNode + "','labels':{'" + StandbyStorage.NodeLabel
                + "':'true'}},'status':{'conditions':[{'type':'Ready','status':'True'}]}}]}");
        }
        _answers["pods"] = Parse("{'items':[{'metadata':{'namespace':'shop','name':'db'},"
            + "'spec':{'nodeName':'n1','volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'orders'}}]},"
            + "'status':{'phase':'Running','conditions':[{'type':'Ready','status':'True'}]}}]}");
        var drain = new NodeDrain("n1", LosesPods: true, LosesFiles: true, TimeoutSeconds: 60) { IsCordoned = true, HasAskedAll = true };

        Decision next = await AskAsync(drain.Next);

        Assert.Contains(expected, next is Decision.Run run ? run.Success : Assert.IsType<Decision.Hindered>(next).Reason);
    }

    [Fact]
    public async Task Drain_waits_for_the_move_of_an_unused_volume()
    {
        AddUsedVolume("n2", hasCopy: true);
        _answers["namespaces/shop/pods"] = Parse("{'items':[]}");

        StandbyHandover handover = await AskAsync(facts => StandbyHandover.Of(facts, "n1", TimeSpan.Zero));

        Assert.Equal(["the claim shop/orders is being moved"], handover.Unfinished);
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        string path = request.RequestUri!.AbsolutePath["/api/v1/".Length..];
        JsonNode? body = _answers.GetValueOrDefault(path);
        HttpStatusCode code = body is null ? HttpStatusCode.Forbidden : HttpStatusCode.OK;
        if (path == "nodes/removed") code = HttpStatusCode.NotFound;
        return Task.FromResult(new HttpResponseMessage(code) { Content = JsonContent.Create(body ?? new JsonObject()) });
    }

    private static JsonNode Parse(string json) => JsonNode.Parse(json.Replace('\'', '"'))!;

    private void AddUsedVolume(string? standby, bool hasCopy = false)
    {
        StandbyRecord record = StandbyRecord.New("n1", 60, default) with { IsStarted = true, Standby = standby, HasCopy = hasCopy };
        var volume = new PersistentVolume
        {
            Spec = new() { Csi = new() { Driver = LocalStorage.Provisioner }, ClaimRef = new() { Namespace = "shop", Name = "orders" } },
            Status = new() { Phase = PersistentVolumePhase.Bound },
        };
        _answers["persistentvolumes"] = new JsonObject { ["items"] = new JsonArray(HiveJson.ToNode(StandbyStorage.With(volume, record))) };
        _answers["nodes/n1"] = Parse("{'metadata':{'labels':{'" + StandbyStorage.NodeLabel + "':'true'}},"
            + "'spec':{'unschedulable':true},'status':{'conditions':[{'type':'Ready','status':'True'}]}}");
        _answers["nodes/n2"] = Parse("{}");
        _answers["namespaces/shop/persistentvolumeclaims/orders"] = Parse("{'metadata':{'namespace':'shop','name':'orders'}}");
        _answers["namespaces/shop/pods"] = Parse(
            "{'items':[{'spec':{'nodeName':'n1','volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'orders'}}]}}]}");
    }

    private async Task<T> AskAsync<T>(Func<Facts, T> decide)
    {
        using var client = new KubernetesClient(new QueenPool([new Uri("https://127.0.0.1")], this));
        return await LocalOperation.AskAsync(client, decide, default);
    }

    /// <summary>Returns the only warning.</summary>
    private async Task<string> DrainAsync()
    {
        StandbyHandover handover = await AskAsync(facts => StandbyHandover.Of(facts, "n1", TimeSpan.Zero));

        Assert.Empty(handover.Unfinished);
        return Assert.Single(handover.Warnings);
    }
}
