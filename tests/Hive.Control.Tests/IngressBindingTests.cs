using System.Net;
using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Which network policies also judge the Ingress of a pod's own node.</summary>
public sealed class IngressBindingTests
{
    private static readonly NetworkPolicy Unmarked = new()
    {
        Metadata = new() { Namespace = "default", Name = "deny" },
        Spec = new() { PolicyTypes = [PolicyType.Ingress] },
    };

    private readonly Cluster _cluster = Cluster.Leading();

    [Theory]
    [InlineData("10.0.0.2", "true")]
    [InlineData("10.0.0.1", null)]
    [InlineData("127.0.0.2", null)]
    public void New_policy_is_marked_only_on_several_machines(string second, string? mark)
    {
        AddNodes("10.0.0.1", second);

        Assert.Equal(mark, MarkAfter(Unmarked, old: null));
    }

    [Fact]
    public void Stored_policy_is_marked_only_when_its_rules_change()
    {
        AddNodes("10.0.0.1", "10.0.0.2");
        NetworkPolicy same = Unmarked with { Metadata = Unmarked.Metadata with { Labels = StringMap.Of(("team", "shop")) } };
        NetworkPolicy changed = Unmarked with { Metadata = Unmarked.Metadata with { Generation = 2 } };

        Assert.Null(MarkAfter(same, Unmarked));
        Assert.Equal("true", MarkAfter(changed, Unmarked));
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public void Mark_outlasts_a_manifest_without_it(string mark)
    {
        AddNodes("10.0.0.1", "10.0.0.2");

        Assert.Equal(mark, MarkAfter(Marked(mark), old: null));
        Assert.Equal(mark, MarkAfter(Unmarked, Marked(mark)));
    }

    [Fact]
    public void Other_value_is_refused()
    {
        Status? refusal = new IngressBinding().Admit(CallOf(Marked("yes"), old: null));

        Assert.Contains("must be true or false", refusal?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Pod_is_open_to_its_own_proxy_while_one_of_its_policies_is_unmarked()
    {
        Assert.True(PlanOf(Marked("true")).BindsOwnProxy);
        Assert.False(PlanOf(Marked("true"), Unmarked with { Metadata = Unmarked.Metadata with { Name = "old" } }).BindsOwnProxy);
    }

    private static PodPolicies PlanOf(params NetworkPolicy[] policies)
    {
        var pod = new Pod { Metadata = new() { Namespace = "default", Name = "web", Uid = "1" }, Spec = new() { NodeName = "n" } };
        return new PolicyPlanner(policies, [], [pod], IPAddress.Loopback).For("n").Pods.Single();
    }

    private static NetworkPolicy Marked(string value) =>
        Unmarked with { Metadata = Unmarked.Metadata with { Annotations = StringMap.Of((IngressPeer.BindingAnnotation, value)) } };

    private void AddNodes(params string[] addresses)
    {
        foreach ((int index, string address) in addresses.Index())
        {
            var status = new NodeStatus { Addresses = [new() { Type = NodeAddressType.InternalIP, Address = address }] };
            _cluster.Put(new Node { Metadata = new() { Name = $"node-{index}" }, Status = status });
        }
    }

    private string? MarkAfter(NetworkPolicy policy, NetworkPolicy? old)
    {
        AdmissionCall call = CallOf(policy, old);
        Assert.Null(new IngressBinding().Admit(call));
        return call.New.Metadata.Annotations.Get(IngressPeer.BindingAnnotation);
    }

    private AdmissionCall CallOf(NetworkPolicy policy, NetworkPolicy? old) =>
        new(KindOf<NetworkPolicy>.Definition, old, policy, "", new Writer("ann", []), new ViewReader(_cluster.View, []), "", default);
}
