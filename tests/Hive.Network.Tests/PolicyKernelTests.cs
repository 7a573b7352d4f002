using System.Net.Sockets;
using Hive.Objects;
using Xunit;

namespace Hive.Network.Tests;

/// <summary>Network policies in real network namespaces, on two nodes.</summary>
public sealed class PolicyKernelTests
{
    [Fact]
    public async Task Only_allowed_pods_reach_a_restricted_pod_and_only_on_allowed_ports()
    {
        await using TwoNodes nodes = await TwoNodes.StartAsync();
        await nodes.ApplyAsync();
        Assert.True(nodes.Reaches("b", "c"));

        await nodes.ApplyAsync(Ingress("c", "a"));

        Assert.True(nodes.Reaches("a", "c"));
        Assert.True(nodes.IsCutOff("a", "c", TwoNodes.OtherPort));
        Assert.True(nodes.IsCutOff("b", "c"));
        Assert.True(nodes.Reaches("b", "a"));
    }

    [Fact]
    public async Task Node_can_always_reach_its_own_pods()
    {
        await using TwoNodes nodes = await TwoNodes.StartAsync();
        await nodes.ApplyAsync(Deny("c", PolicyType.Ingress));

        Assert.True(nodes.Reaches("node-1", "c"));
        Assert.True(nodes.IsCutOff("node-0", "c"));
    }

    [Fact]
    public async Task Pod_without_egress_permission_can_still_answer()
    {
        await using TwoNodes nodes = await TwoNodes.StartAsync();
        await nodes.ApplyAsync(Deny("a", PolicyType.Egress));

        Assert.True(nodes.IsCutOff("a", "b"));
        Assert.True(nodes.IsCutOff("a", "c"));
        Assert.True(nodes.Reaches("b", "a"));
        Assert.True(nodes.Reaches("c", "a"));
    }

    [Fact]
    public async Task New_policy_ends_only_the_open_connections_that_it_forbids()
    {
        await using TwoNodes nodes = await TwoNodes.StartAsync();
        await nodes.ApplyAsync();
        using TcpClient forbidden = nodes.Connect("b", "c"), allowed = nodes.Connect("a", "c");
        Assert.True(TwoNodes.IsAnswered(forbidden));

        await nodes.ApplyAsync(Ingress("c", "a"));

        Assert.False(TwoNodes.IsAnswered(forbidden, isExpected: false));
        Assert.True(TwoNodes.IsAnswered(allowed));
        await nodes.ApplyAsync();
        Assert.True(nodes.Reaches("b", "c"));
    }

    [Fact]
    public async Task Block_with_hundreds_of_overlapping_exceptions_holds()
    {
        await using TwoNodes nodes = await TwoNodes.StartAsync();
        IEnumerable<string> many = Enumerable.Range(0, 250).Select(i => $"10.9.{i}.0/30");
        var block = new IPBlock { Cidr = "0.0.0.0/0", Except = [.. many, "10.9.0.0/22", "10.9.4.4/30", "10.42.0.3/32", "10.42.0.3/32"] };
        NetworkPolicy policy = Deny("c", PolicyType.Ingress);

        await nodes.ApplyAsync(policy with { Spec = policy.Spec with { Ingress = [new() { From = [new() { IpBlock = block }] }] } });

        Assert.True(nodes.Reaches("a", "c"));
        Assert.True(nodes.IsCutOff("b", "c"));
    }

    private static NetworkPolicy Deny(string app, string type) => new()
    {
        Metadata = new ObjectMeta { Namespace = "default", Name = "deny" },
        Spec = new NetworkPolicySpec { PodSelector = App(app), PolicyTypes = [type] },
    };

    private static NetworkPolicy Ingress(string app, string from)
    {
        NetworkPolicy policy = Deny(app, PolicyType.Ingress);
        return policy with
        {
            Spec = policy.Spec with
            {
                Ingress = [new NetworkPolicyIngressRule
                {
                    From = [new NetworkPolicyPeer { PodSelector = App(from) }],
                    Ports = [new NetworkPolicyPort { Port = TwoNodes.Port }],
                }],
            },
        };
    }

    private static LabelSelector App(string name) => new() { MatchLabels = StringMap.Of(("app", name)) };
}
