using Hive.Admission;
using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Pods with fields that the drones of Kubernetes 1.34 would ignore.</summary>
public sealed class DroneVersionTests
{
    private const string Earlier = "v1.34.0+hive0.2.0", Current = "v1.36.0+hive0.3.0";

    private readonly Cluster _cluster = Cluster.Leading();

    [Theory]
    [InlineData("HostnameOverride")]
    [InlineData("ImageVolume")]
    [InlineData("ContainerRestartRules")]
    [InlineData("EnvFiles")]
    public void Pod_that_names_an_earlier_node_is_refused_with_the_feature(string feature)
    {
        _cluster.Put(NodeOf("old", Earlier));
        _cluster.Put(NodeOf("new", Current));

        Assert.Contains(feature, Admit(SpecWith(feature) with { NodeName = "old" })?.Message, StringComparison.Ordinal);
        Assert.Null(Admit(SpecWith(feature) with { NodeName = "new" }));
        Assert.Null(Admit(Samples.Spec() with { NodeName = "old" }));
    }

    [Theory]
    [InlineData(Earlier, false)]
    [InlineData(Current, true)]
    public void Ephemeral_container_may_read_a_file_only_on_a_current_node(string version, bool isAccepted)
    {
        _cluster.Put(NodeOf("a", version));
        var running = new Pod { Spec = Samples.Spec() with { NodeName = "a" } };
        PodSpec debugged = running.Spec with { EphemeralContainers = [new() { Env = SpecWith("EnvFiles").Containers[0].Env }] };

        Assert.Equal(isAccepted, Admit(debugged, running) is null);
        Assert.Null(Admit(debugged with { ActiveDeadlineSeconds = 1 }, running with { Spec = debugged }));
    }

    [Theory]
    [InlineData(Earlier, "process://0.2.0", "")]
    [InlineData(Earlier, "containerd://2.0.0", "a")]
    [InlineData(Current, "process://0.3.0", "a")]
    public void Pod_with_a_user_namespace_avoids_an_earlier_process_runtime(string version, string runtime, string expected)
    {
        new Drones(_cluster).Join(NodeOf("a", version, runtime));
        Pod pod = Samples.Pod("p");

        _cluster.Put(pod with { Spec = pod.Spec with { HostUsers = false } });
        _cluster.Settle();

        Assert.Equal(expected, _cluster.Get<Pod>("default", "p").Spec.NodeName);
    }

    [Fact]
    public void Pod_that_restarts_all_containers_waits_until_a_node_declares_that()
    {
        Node node = NodeOf("a", Current);
        new Drones(_cluster).Join(node);
        var rule = new ContainerRestartRule { Action = "RestartAllContainers", ExitCodes = new() { Operator = "In", Values = [1] } };
        Pod pod = Samples.Pod("p");
        Container container = pod.Spec.Containers[0] with { RestartPolicy = RestartPolicy.Never, RestartPolicyRules = [rule] };
        _cluster.Put(pod with { Spec = pod.Spec with { Containers = [container] } });
        _cluster.Settle();
        Assert.Empty(_cluster.Get<Pod>("default", "p").Spec.NodeName);

        node = _cluster.Get<Node>("", "a");
        _cluster.Put(node with { Status = node.Status with { DeclaredFeatures = KubeletFeatures.Declared } });
        _cluster.Settle();

        Assert.Equal("a", _cluster.Get<Pod>("default", "p").Spec.NodeName);
    }

    [Theory]
    [InlineData(Earlier, null)]
    [InlineData(Current, "a")]
    public void Existing_workload_gets_a_formerly_dropped_field_only_when_all_drones_know_it(string version, string? expected)
    {
        _cluster.Put(NodeOf("first", Current));
        _cluster.Put(NodeOf("second", version));
        Deployment stored = Samples.Deployment("web", 1);
        PodTemplateSpec template = stored.Spec.Template with { Spec = Samples.Spec() with { HostnameOverride = "a" } };
        Deployment applied = stored with { Spec = stored.Spec with { Template = template } };
        var call = new AdmissionCall(
            KindOf<Deployment>.Definition, stored, applied, "", new Writer("ann", []), new ViewReader(_cluster.View, []), "", default);

        Assert.Null(AdmissionChain.Standard(ServiceNetwork.Default).Prepare(call));

        Assert.Equal(expected, PodSpecs.Of(call.New)!.HostnameOverride);
        Assert.Equal(expected is null, call.Warnings.Any(text => text.Contains("node second", StringComparison.Ordinal)));
    }

    private static Node NodeOf(string name, string version, string runtime = "")
    {
        Node node = Samples.Node(name);
        return node with { Status = node.Status with { NodeInfo = new() { KubeletVersion = version, ContainerRuntimeVersion = runtime } } };
    }

    private static PodSpec SpecWith(string feature) => feature switch
    {
        "HostnameOverride" => new() { HostnameOverride = "a" },
        "ImageVolume" => new() { Volumes = [new() { Image = new() }] },
        "ContainerRestartRules" => new() { InitContainers = [new() { RestartPolicy = RestartPolicy.Never }] },
        _ => new() { Containers = [new() { Env = [new() { ValueFrom = new() { FileKeyRef = new() } }] }] },
    };

    private Status? Admit(PodSpec spec, Pod? old = null) => new DroneVersions().Admit(new AdmissionCall(
        KindOf<Pod>.Definition, old, new Pod { Spec = spec }, "", new Writer("ann", []), new ViewReader(_cluster.View, []), "", default));
}
