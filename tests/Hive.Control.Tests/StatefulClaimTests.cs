using Hive.Objects;

namespace Hive.Control.Tests;

public sealed class StatefulClaimTests
{
    private readonly Cluster _cluster = Cluster.Leading();

    [Fact]
    public void Scale_down_that_is_taken_back_frees_more_claims_than_one_plan_holds()
    {
        PutSet(100, "a", "b", "c");
        Scale(0);
        Assert.Equal(300, OwnerKinds().Count(kind => kind == "Pod"));

        Scale(100);

        Assert.Equal(Enumerable.Repeat("StatefulSet", 300), OwnerKinds());
    }

    [Fact]
    public void New_policy_reaches_more_claims_than_one_plan_holds()
    {
        PutSet(100, "a", "b", "c");
        foreach ((string policy, int owned) in new[] { ("Retain", 0), ("Delete", 300) })
        {
            _cluster.ChangeSpec<StatefulSet>("default", "db", set => set with
            {
                Spec = set.Spec with { PersistentVolumeClaimRetentionPolicy = new() { WhenDeleted = policy, WhenScaled = policy } },
            });
            _cluster.Run(2);

            Assert.Equal(owned, OwnerKinds().Count());
        }
    }

    [Fact]
    public void Outdated_pod_that_has_failed_is_deleted_once()
    {
        PutSet(1, "a");
        Pod pod = _cluster.All<Pod>()[0];
        StringMap outdated = pod.Metadata.Labels.With("controller-revision-hash", "older");

        _cluster.Put(pod with { Metadata = pod.Metadata with { Labels = outdated }, Status = pod.Status with { Phase = PodPhase.Failed } });
        _cluster.Run(2);

        Assert.NotNull(_cluster.All<Pod>()[0].Metadata.DeletionTimestamp);
    }

    [Fact]
    public void Two_templates_with_one_name_give_one_claim()
    {
        PutSet(1, "a", "a");

        Assert.Single(_cluster.All<PersistentVolumeClaim>());
        Assert.Single(_cluster.All<Pod>());
    }

    private IEnumerable<string> OwnerKinds() =>
        _cluster.All<PersistentVolumeClaim>().SelectMany(claim => claim.Metadata.OwnerReferences).Select(owner => owner.Kind);

    private void Scale(int replicas)
    {
        _cluster.ChangeSpec<StatefulSet>("default", "db", set => set with { Spec = set.Spec with { Replicas = replicas } });
        _cluster.Run(2);
    }

    private void PutSet(int replicas, params string[] claims)
    {
        const string Small = "spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1}}}";
        _cluster.Put(Written.Object<StatefulSet>("db", $$"""
            spec:
              replicas: {{replicas}}
              podManagementPolicy: Parallel
              persistentVolumeClaimRetentionPolicy: {whenScaled: Delete, whenDeleted: Delete}
              selector: {matchLabels: {a: b} }
              template: {metadata: {labels: {a: b}, finalizers: [a.io/slow]}, spec: {containers: [{name: c, image: i}]} }
              volumeClaimTemplates: [{{string.Join(", ", claims.Select(name => $"{{metadata: {{name: {name}}}, {Small}}}"))}}]
            """));
        _cluster.Run(2);
    }
}
