using Hive.Network.LoadBalancers;
using Hive.Network.Services;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

/// <summary>What node 1 does about the silent node 2.</summary>
public sealed class DeadNodesTests
{
    private static readonly HashSet<string> Second = ["n2"];
    private static readonly Node[] Nodes = [Ready(1), Ready(2)];
    private readonly DeadNodes _nodes = new();

    [Fact]
    public void Silent_node_is_dead_only_without_queens_and_until_its_first_answer()
    {
        Assert.Empty(Miss(SilentNodes.Rounds - 1, hasQueens: false));
        Assert.Empty(Miss(SilentNodes.Rounds, hasQueens: true));
        Assert.Equal(["n2"], Miss(1, hasQueens: false));
        Assert.Empty(_nodes.After([], hasQueens: false));
    }

    [Fact]
    public void Verdict_outlasts_the_return_of_the_queens_for_a_limited_time()
    {
        Miss(SilentNodes.Rounds, hasQueens: false);

        Assert.Equal(["n2"], Miss(DeadNodes.HandOverRounds - 1, hasQueens: true));
        Assert.Empty(Miss(1, hasQueens: true));
    }

    [Theory]
    [InlineData("10.42.1.5", 1, 2)]
    [InlineData("10.42.2.5", 2)]
    public void Endpoint_on_a_dead_node_is_used_only_if_there_is_no_other(string used, params int[] nodes)
    {
        var reach = new EndpointReach("n1", Nodes) { DeadNodes = Second };

        ServiceTable table = ServiceTable.Build([ServiceTableTests.Web()], [PodsOn(nodes)], reach);

        Assert.Equal(used, $"{Assert.Single(table.Rules[0].Backends).Address}");
    }

    [Fact]
    public void Addresses_of_a_dead_node_are_taken_only_with_a_living_pod()
    {
        Service web = ServiceTableTests.Web();
        LoadBalancerIngress[] addresses = [.. Enumerable.Range(100, 10).Select(i => new LoadBalancerIngress { Ip = $"192.0.2.{i}" })];
        web = web with
        {
            Spec = web.Spec with { Type = ServiceType.LoadBalancer },
            Status = new() { LoadBalancer = new() { Ingress = addresses } },
        };
        var held = AnnouncementRule.Of("n2", [web], [], Nodes).ToArray();

        Assert.NotEmpty(held);
        Assert.Equal(held, TakeoverRule.Of("n1", [web], [PodsOn(1, 2)], Nodes, Second));
        Assert.Empty(TakeoverRule.Of("n1", [web], [PodsOn(2)], Nodes, Second));
    }

    private string[] Miss(int rounds, bool hasQueens)
    {
        for (int round = 1; round < rounds; round++) _nodes.After(Second, hasQueens);
        return [.. _nodes.After(Second, hasQueens)];
    }

    private static EndpointSlice PodsOn(params int[] nodes) => ServiceTableTests.Slice("http", 8080) with
    {
        Endpoints = [.. nodes.Select(node => new Endpoint { Addresses = [$"10.42.{node}.5"], NodeName = $"n{node}" })],
    };

    private static Node Ready(int number)
    {
        Node node = ServiceTableTests.Node($"n{number}", $"192.0.2.{number}", $"10.42.{number}.0/24");
        return node with { Status = node.Status with { Conditions = [new() { Type = "Ready", Status = "True" }] } };
    }
}
