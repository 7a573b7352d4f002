using System.Net;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Commands.Members;
using Hive.Objects;
using Xunit;

namespace Hive.Tests;

/// <summary>How long the removal of a queen waits for a second one.</summary>
public sealed class QueenSuccessionTests : HttpMessageHandler
{
    private readonly Queue<int> _answers = new();
    private Node[] _nodes = [];

    /// <param name="answers">For each read, the number of queens in the Service, or the HTTP status of a failure.</param>
    [Theory]
    [InlineData(3)]
    [InlineData(1, 1, 2)]
    [InlineData(1, 500, 403, 0, 2)]
    [InlineData(500, 1, 2)]
    [InlineData(403)]
    [InlineData(0)]
    public async Task Wait_ends_at_the_last_answer(params int[] answers)
    {
        foreach (int answer in answers) _answers.Enqueue(answer);
        using var client = new KubernetesClient(new QueenPool([new Uri("https://queen")], this));

        Assert.True(await QueenSuccession.AwaitSecondQueenAsync(client, _ => { }, default));

        Assert.Empty(_answers);
    }

    [Theory]
    [InlineData(true, ConditionStatus.Unknown, true)]
    [InlineData(true, ConditionStatus.True, false)]
    [InlineData(false, ConditionStatus.Unknown, false)]
    public async Task Only_an_absent_node_behind_NAT_gets_a_warning(bool isBehindNat, string readiness, bool isNamed)
    {
        var tunnel = new TunnelIdentity(Convert.ToBase64String([1, .. new byte[31]]), 51820, IPAddress.Parse("192.0.2.1"), isBehindNat);
        var node = new Node
        {
            Metadata = new() { Name = "home", Annotations = StringMap.Of((TunnelIdentity.Annotation, tunnel.ToString())) },
            Status = new() { Conditions = [new() { Type = NodeConditionType.Ready, Status = readiness }] },
        };
        _nodes = [node];
        using var client = new KubernetesClient(new QueenPool([new Uri("https://queen")], this));
        List<string> told = [];

        await QueenSuccession.WarnOfUncallableNodesAsync(client, told.Add, default);

        Assert.Equal(isNamed ? ["node home"] : [], told.Select(line => line[..9]));
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (request.RequestUri!.AbsolutePath == "/api/v1/nodes")
        {
            var list = new JsonObject { ["items"] = new JsonArray([.. _nodes.Select(HiveJson.ToNode)]) };
            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK) { Content = new StringContent(list.ToJsonString()) });
        }
        int answer = _answers.Dequeue();
        bool isFailure = answer >= 400;
        var response = new HttpResponseMessage(isFailure ? (HttpStatusCode)answer : HttpStatusCode.OK)
        {
            Content = new StringContent(isFailure ? "{}" : ListOf(queens: answer)),
        };
        return Task.FromResult(response);
    }

    private static string ListOf(int queens)
    {
        StringMap labels = StringMap.Of(
            ("kubernetes.io/service-name", "kubernetes"), ("endpointslice.kubernetes.io/managed-by", "kubernetes-service-controller"));
        var slice = new EndpointSlice
        {
            Metadata = new() { Namespace = "default", Name = "kubernetes", Labels = labels },
            AddressType = "IPv4",
            Ports = [new() { Port = 6443 }],
            Endpoints = [new() { Addresses = [.. Enumerable.Range(1, queens).Select(number => $"10.0.0.{number}")] }],
        };
        return new JsonObject { ["items"] = new JsonArray(HiveJson.ToNode(slice)) }.ToJsonString();
    }
}
