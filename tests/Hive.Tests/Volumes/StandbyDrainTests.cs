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

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        JsonNode? body = _answers.GetValueOrDefault(request.RequestUri!.AbsolutePath["/api/v1/".Length..]);
        HttpStatusCode code = body is null ? HttpStatusCode.Forbidden : HttpStatusCode.OK;
        return Task.FromResult(new HttpResponseMessage(code) { Content = JsonContent.Create(body ?? new JsonObject()) });
    }

    private static JsonNode Parse(string json) => JsonNode.Parse(json.Replace('\'', '"'))!;

    private void AddUsedVolume(string? standby)
    {
        StandbyRecord record = StandbyRecord.New("n1", 60, default) with { IsStarted = true, Standby = standby };
        var volume = new PersistentVolume
        {
            Spec = new() { Csi = new() { Driver = LocalStorage.Provisioner }, ClaimRef = new() { Namespace = "shop", Name = "orders" } },
            Status = new() { Phase = PersistentVolumePhase.Bound },
        };
        _answers["persistentvolumes"] = new JsonObject { ["items"] = new JsonArray(HiveJson.ToNode(StandbyStorage.With(volume, record))) };
        _answers["nodes/n1"] = Parse(
            "{'metadata':{'labels':{'" + StandbyStorage.NodeLabel + "':'true'}},'status':{'conditions':[{'type':'Ready','status':'True'}]}}");
        _answers["namespaces/shop/persistentvolumeclaims/orders"] = Parse("{'metadata':{'namespace':'shop','name':'orders'}}");
        _answers["namespaces/shop/pods"] = Parse(
            "{'items':[{'spec':{'nodeName':'n1','volumes':[{'name':'v','persistentVolumeClaim':{'claimName':'orders'}}]}}]}");
    }

    /// <summary>Returns the only warning.</summary>
    private async Task<string> DrainAsync()
    {
        using var client = new KubernetesClient(new QueenPool([new Uri("https://127.0.0.1")], this));
        StandbyHandover handover = await LocalOperation.AskAsync(client, facts => StandbyHandover.Of(facts, "n1"), default);

        Assert.Empty(handover.Unfinished);
        return Assert.Single(handover.Warnings);
    }
}
