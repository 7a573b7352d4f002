using Xunit;

namespace Hive.Diagnoses.Tests;

/// <summary>An undo is offered only if the state that it leads to is free of the trouble.</summary>
public sealed class UndoPlanTests
{
    private readonly World _world = new();

    [Theory]
    [InlineData(60)]
    [InlineData(86_400)]
    public void Removal_of_a_security_level_is_not_blamed_for_the_last_refusal(int secondsBroken)
    {
        _world.Deploy("web", "a",
            status: $"conditions: [{{type: ReplicaFailure, message: violates PodSecurity, lastTransitionTime: {_world.Stamp}}}]");
        _world.Put("{kind: Namespace, metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: restricted}}}");
        _world.Pass(secondsBroken);
        Assert.Equal("namespace/shop", $"{_world.Later().Undo?.Target}");

        _world.Put("{kind: Namespace, metadata: {name: shop}}");

        Diagnosis found = _world.Later();
        Assert.Equal((null, null), (found.Since, found.Undo));
        Assert.Matches("^mended 60 s ago, .*waits for the next try$", Assert.Single(found.Evidence));
    }

    [Fact]
    public void Repair_has_no_age_after_a_clock_was_ahead()
    {
        const int Ahead = 7200;
        _world.Deploy("web", "a",
            status: $"conditions: [{{type: ReplicaFailure, message: violates PodSecurity, lastTransitionTime: {_world.Stamp}}}]");
        _world.Pass(Ahead);
        _world.Put("{kind: Namespace, metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: restricted}}}");
        _world.Put("{kind: Namespace, metadata: {name: shop}}");
        _world.Pass(-Ahead);

        Assert.StartsWith("mended at an unknown time", Assert.Single(_world.Later().Evidence), StringComparison.Ordinal);
    }

    [Fact]
    public void Undo_to_another_missing_Secret_is_not_offered()
    {
        static string Reading(string name) => $"containers: [{{name: main, envFrom: [{{secretRef: {{name: {name}}}}}]}}]";
        _world.Deploy("web", "a", Reading("one"));
        _world.Deploy("web", "b", Reading("two"));
        _world.PodOf("web", "b", Reading("two"), "phase: Pending");
        Assert.Null(_world.Later().Undo);
        Assert.Contains("an undo would not mend it: Secret one does not exist", _world.Later().Evidence);
        _world.Put("{kind: Secret, metadata: {name: one}}");
        Assert.NotNull(_world.Later().Undo);
    }

    [Fact]
    public void Undo_that_takes_a_key_from_another_workload_is_not_offered()
    {
        static string Reading(string key) =>
            $"containers: [{{name: main, env: [{{name: V, valueFrom: {{secretKeyRef: {{name: s, key: {key}}}}}}}]}}]";
        _world.Put("{kind: Secret, metadata: {name: s}, data: {a: YQ==}}");
        _world.Deploy("web", "a", Reading("a"));
        _world.PodOf("web", "a", Reading("a"), "phase: Pending");
        _world.Put("{kind: Secret, metadata: {name: s}, data: {b: YQ==}}");
        Assert.NotNull(_world.Later().Undo);

        _world.Deploy("other", "a", Reading("b"), replicas: 0);

        Assert.Null(_world.Later().Undo);
        Assert.Contains("an undo would remove the key b, which deployment/other needs", _world.Later().Evidence);
    }

    [Fact]
    public void Undo_to_another_missing_backend_is_not_offered()
    {
        void Route(string name) => _world.Put(
            $"{{kind: Ingress, metadata: {{name: i}}, spec: {{ingressClassName: hive, "
            + $"defaultBackend: {{service: {{name: {name}, port: {{number: 80}}}}}}}}}}");
        Route("one");
        Route("two");
        Assert.Null(_world.Later().Undo);
        _world.PodOf("one", "a");
        _world.Service("one", "one");
        Assert.NotNull(_world.Later().Undo);
    }

    [Theory]
    [InlineData("{kind: ResourceQuota, metadata: {name: q}, spec: {hard: {limits.memory: 1Gi}}}", "must specify limits.memory")]
    [InlineData("{kind: ResourceQuota, metadata: {name: q}, spec: {hard: {pods: 1}}, status: {used: {pods: 2}}}", "exceeded quota")]
    [InlineData("{kind: Namespace, metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: restricted}}}", "PodSecurity")]
    public void Restriction_that_strikes_at_the_next_restart_is_named(string restriction, string cause)
    {
        _world.Deploy("web", "a", replicas: 2);
        _world.PodOf("web", "a");
        _world.PodOf("web", "a", number: 1);
        _world.Put("{kind: ResourceQuota, metadata: {name: full}, spec: {hard: {pods: 2}}, status: {used: {pods: 2}}}");
        Assert.Empty(_world.Why().Diagnoses);
        _world.Put(restriction);
        Diagnosis found = _world.Later();
        Assert.Equal(("cannot-restart", Severity.Warning, _world.Revision), (found.Rule, found.Severity, found.Since?.Revision));
        Assert.Contains(cause, found.Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a", false)]
    [InlineData("b", true)]
    public void StatefulSet_needs_its_pod_deleted_only_if_the_update_had_finished(string current, bool needsDeletion)
    {
        void Run(string image) => _world.Put($"{{kind: StatefulSet, metadata: {{name: db}}, status: {{currentRevision: {current}}}, "
            + $"spec: {{template: {{spec: {{containers: [{{name: main, image: {image}}}]}}}}}}}}");
        Run("one");
        Run("two");
        _world.Put($"{{kind: Pod, metadata: {{name: db-0, labels: {{controller-revision-hash: b}}, {World.Owner("StatefulSet", "db")}}}, "
            + $"spec: {{{World.Web}}}, status: {{{_world.Crashed()}}}}}");
        Diagnosis found = _world.Later();
        Assert.Equal(needsDeletion, found.Undo is null);
        Assert.Equal(needsDeletion, found.Remedy.EndsWith("&& hive delete -n shop pod/db-0", StringComparison.Ordinal));
    }

    [Fact]
    public void Removal_of_requests_is_blamed_for_an_autoscaler()
    {
        _world.Deploy("web", "a", "containers: [{name: main, resources: {requests: {cpu: 1}}}]");
        _world.Put("{kind: HorizontalPodAutoscaler, metadata: {name: h}, spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, "
            + "name: web}}, status: {conditions: [{type: ScalingActive, status: 'False', message: missing request for cpu}]}}");
        _world.Deploy("web", "b", "containers: [{name: main}]");
        Assert.Equal("deployment/web", $"{_world.Later().Undo?.Target}");
    }

    [Theory]
    [InlineData("Retain", true)]
    [InlineData("Delete", false)]
    public void Undo_of_a_refused_scale_up_is_offered_only_if_it_keeps_the_claims(string whenScaled, bool isOffered)
    {
        _world.Put("{kind: ResourceQuota, metadata: {name: q}, spec: {hard: {pods: 2}}, status: {used: {pods: 2}}}");
        foreach (int replicas in (int[])[0, 3])
        {
            _world.Put($"{{kind: StatefulSet, metadata: {{name: db, uid: db}}, spec: {{replicas: {replicas}, "
                + $"persistentVolumeClaimRetentionPolicy: {{whenScaled: {whenScaled}}}, volumeClaimTemplates: [{{}}]}}}}");
        }
        foreach (string reason in (string[])["FailedCreate", "SuccessfulCreate"])
        {
            _world.Put($"{{kind: Event, metadata: {{name: db.{reason}}}, involvedObject: {{uid: db}}, reason: {reason}, "
                + $"message: 'exceeded quota: q, requested: pods=1', firstTimestamp: {_world.Stamp}, lastTimestamp: {_world.Stamp}}}");
        }

        Diagnosis found = _world.Later();
        Assert.Equal(("quota", isOffered), (found.Rule, found.Undo is not null));
    }
}
