using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>Deletions end, and take only what they should.</summary>
public sealed class DeletionProgressTests
{
    private const string Template = "template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]} }";
    private readonly Cluster _cluster = Cluster.Leading();

    [Fact]
    public void Pod_of_an_index_does_not_hold_up_its_namespace()
    {
        _cluster.Put(Written.Object<Job>("j", $"spec: {{completionMode: Indexed, completions: 1, backoffLimitPerIndex: 3, {Template}}}"));
        _cluster.Run(1);
        Assert.Single(_cluster.All<Pod>());

        MarkDeleted(_cluster.Find<Namespace>("", "default")!);
        _cluster.Run(5);

        Assert.Empty(_cluster.All<Pod>());
    }

    [Fact]
    public void Plan_is_full_after_one_large_replacement()
    {
        _cluster.Put(Written.Object<ConfigMap>("large") with { Data = StringMap.Of(("a", new string('x', 500_000))) });
        _cluster.Settle();
        Stored<ConfigMap> stored = _cluster.View.Find<ConfigMap>("default", "large")!;
        var plan = new PlanBuilder(_cluster.View, _cluster.Now, "garbage-collector");

        plan.Replace(stored, stored.Value with { Metadata = stored.Metadata with { Finalizers = ["a.io/b"] } });

        Assert.True(plan.IsFull);
    }

    [Fact]
    public void Next_run_does_not_replace_a_job_that_a_user_has_started()
    {
        Job run = FirstRun("Replace"), manual = Written.Object<Job>("manual", $"spec: {{{Template}}}");
        _cluster.Put(manual with { Metadata = manual.Metadata with { OwnerReferences = run.Metadata.OwnerReferences } });

        _cluster.Run(61);

        Assert.Null(_cluster.Find<Job>("default", run.Name));
        Assert.NotNull(_cluster.Find<Job>("default", "manual"));
    }

    [Fact]
    public void Run_that_is_being_deleted_still_forbids_the_next()
    {
        MarkDeleted(FirstRun("Forbid"));

        _cluster.Run(61);

        Assert.Single(_cluster.All<Job>());
    }

    [Fact]
    public void Dependent_of_a_kind_that_is_not_established_stays()
    {
        const string Version = "{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object} } }";
        void Define(string plural, string names) => _cluster.Put(Written.Object<CustomResourceDefinition>($"{plural}.x.io",
            "metadata: {namespace: null}",
            $"spec: {{group: x.io, scope: Namespaced, names: {{plural: {plural}, {names}}}, versions: [{Version}]}}"));
        Define("as", "kind: A, shortNames: [b]");
        _cluster.Put(Written.Object<ConfigMap>("c", "metadata: {ownerReferences: [{apiVersion: x.io/v1, kind: B, name: b, uid: u}]}"));
        _cluster.Run(1);

        Define("bs", "kind: B");
        _cluster.Run(5);

        Assert.Equal("B", _cluster.Find<CustomResourceDefinition>("", "bs.x.io")!.Status.AcceptedNames.Kind);
        Assert.NotNull(_cluster.Find<ConfigMap>("default", "c"));
    }

    private Job FirstRun(string policy)
    {
        _cluster.Put(Written.Object<CronJob>("save",
            $$"""spec: {schedule: "* * * * *", concurrencyPolicy: {{policy}}, jobTemplate: {spec: { {{Template}} } } }"""));
        _cluster.Run(61);
        return Assert.Single(_cluster.All<Job>());
    }

    private void MarkDeleted<T>(T item) where T : HiveObject => _cluster.Put(item with
    {
        Metadata = item.Metadata with { DeletionTimestamp = _cluster.Now.Wall.ToTime(), Finalizers = ["a.io/slow"] },
    });
}
