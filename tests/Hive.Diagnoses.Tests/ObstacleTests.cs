using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>The scheduler and the binder say what stands in the way, whatever a pod's condition or an event says.</summary>
public sealed class ObstacleTests
{
    private const string Port = "containers: [{name: main, ports: [{containerPort: 80, hostPort: 80}]}]";
    private const string Apart = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "
        + "[{topologyKey: host, labelSelector: {matchLabels: {app: other}}}]}}";

    private readonly World _world = new();

    [Theory]
    [InlineData(9, Port, "host port")]
    [InlineData(9, Apart, "rules about other pods")]
    [InlineData(9, "containers: [{name: main, resources: {requests: {cpu: 2}}}]", "2 of cpu")]
    [InlineData(9, "containers: [{name: main, resources: {requests: {a.io/gpu: 1}}}]", "1 of a.io/gpu")]
    [InlineData(1, World.Web, "limit of pods")]
    public void Filters_find_the_obstacle_though_the_condition_names_another(int mostPods, string spec, string cause)
    {
        Wait(mostPods, spec);

        Assert.Contains(cause, _world.Later().Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Caller_without_the_right_to_nodes_gets_the_recorded_verdict()
    {
        Wait(mostPods: 9, Port);
        _world.Denied.Add("nodes");

        Assert.Contains("cordoned", _world.Later().Cause, StringComparison.Ordinal);
    }

    [Fact]
    public void Selector_of_a_claim_is_named_as_the_obstacle()
    {
        _world.Put("{kind: PersistentVolume, metadata: {name: disk}, spec: {storageClassName: manual}}");
        _world.Put("{kind: PersistentVolumeClaim, metadata: {name: data}, "
            + "spec: {storageClassName: manual, selector: {matchLabels: {speed: fast}}}}");

        Assert.Equal(["disk: its labels do not match the claim's selector"], _world.Later().Evidence);
    }

    private void Wait(int mostPods, string spec)
    {
        _world.Put("{kind: Node, metadata: {name: n1, labels: {host: n1}}, "
            + $"status: {{allocatable: {{cpu: 1, pods: {mostPods}}}, conditions: [{{type: Ready, status: 'True'}}]}}}}");
        _world.PodOf("other", "a", Port);
        _world.Put($"{{kind: Pod, metadata: {{name: p}}, spec: {{{spec}}}, status: {{phase: Pending, "
            + "conditions: [{type: PodScheduled, status: 'False', message: 1 node(s) were unschedulable}]}}");
    }
}
