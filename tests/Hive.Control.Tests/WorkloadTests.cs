using Hive.Objects;

namespace Hive.Control.Tests;

/// <summary>
/// Daemon sets, stateful sets, jobs and cron jobs, with drones that execute everything at once.
/// </summary>
public sealed class WorkloadTests
{
    private readonly Cluster _cluster = Cluster.Leading();
    private readonly Drones _drones;

    public WorkloadTests() => _drones = new Drones(_cluster);

    [Fact]
    public void Replication_controller_creates_the_configured_number_of_pods()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.Stored(new ReplicationController
        {
            Metadata = new ObjectMeta { Name = "rc", Namespace = "default" },
            Spec = new ReplicationControllerSpec { Replicas = 2, Template = Samples.Template() },
        }));
        _cluster.Run(2, _drones.Work);
        Assert.Equal(2, _cluster.Get<ReplicationController>("default", "rc").Status.ReadyReplicas);
        _cluster.Change<ReplicationController>("default", "rc", rc => rc with { Spec = rc.Spec with { Replicas = 1 } });
        _cluster.Run(2, _drones.Work);
        Assert.Single(_cluster.LivingPods);
    }

    [Fact]
    public void Daemon_set_runs_one_pod_on_each_node_that_it_tolerates()
    {
        var tainted = Samples.Node("c");
        _drones.Join(Samples.Node("a"), Samples.Node("b"), tainted with
        {
            Spec = new NodeSpec { Taints = [new Taint { Key = "mine", Effect = "NoSchedule" }] },
        });
        _cluster.Put(Samples.DaemonSet("agent"));
        _cluster.Run(2, _drones.Work);
        Assert.Equal(["a", "b"], _cluster.LivingPods.Select(pod => pod.Spec.NodeName).Order());
        _drones.Join(Samples.Node("d"));
        _cluster.Run(2, _drones.Work);
        Assert.Equal(["a", "b", "d"], _cluster.LivingPods.Select(pod => pod.Spec.NodeName).Order());
        var status = _cluster.Get<DaemonSet>("default", "agent").Status;
        Assert.Equal((3, 3, 3), (status.DesiredNumberScheduled, status.NumberAvailable, status.UpdatedNumberScheduled));
    }

    [Fact]
    public void Daemon_set_update_takes_down_one_available_pod_at_a_time()
    {
        _drones.Join(Samples.Node("a"), Samples.Node("b"), Samples.Node("c"));
        _cluster.Put(Samples.DaemonSet("agent"));
        _cluster.Run(2, _drones.Work);
        int least = 3;
        _cluster.AtEveryRevision = view => least =
            Math.Min(least, view.All<Pod>().Count(pod => PodStatuses.IsActive(pod.Value) && PodStatuses.IsReady(pod.Value)));
        _cluster.ChangeSpec<DaemonSet>("default", "agent",
            set => set with { Spec = set.Spec with { Template = set.Spec.Template with { Spec = Samples.Spec("agent:2") } } });
        _cluster.Run(12, _drones.Work);
        Assert.All(_cluster.LivingPods, pod => Assert.Equal("agent:2", pod.Spec.Containers[0].Image));
        Assert.Equal((3, 2), (_cluster.LivingPods.Count, least));
    }

    [Fact]
    public void Ordered_stateful_set_starts_each_pod_when_the_one_before_is_ready()
    {
        _drones.Join(Samples.Node("a"));
        var claim = new PersistentVolumeClaim
        {
            Metadata = new ObjectMeta { Name = "data" },
            Spec = new PersistentVolumeClaimSpec
            {
                AccessModes = ["ReadWriteOnce"],
                Resources = new VolumeResourceRequirements
                {
                    Requests = OrdinalMap.FromPairs([KeyValuePair.Create("storage", Quantity.Parse("1Gi"))]),
                },
            },
        };
        _cluster.Put(Samples.StatefulSet("db", 3, claims: claim));
        _cluster.Settle();
        Assert.Equal(["db-0"], _cluster.All<Pod>().Select(pod => pod.Name));
        var volume = _cluster.Get<Pod>("default", "db-0").Spec.Volumes.First(volume => volume.Name == "data");
        Assert.Equal("data-db-0", volume.PersistentVolumeClaim!.ClaimName);
        Assert.NotNull(_cluster.Find<PersistentVolumeClaim>("default", "data-db-0"));
    }

    [Fact]
    public void Stateful_set_scales_down_from_the_highest_ordinal_and_keeps_the_claims()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.StatefulSet("db", 3));
        _cluster.Run(6, _drones.Work);
        Assert.Equal(["db-0", "db-1", "db-2"], _cluster.LivingPods.Select(pod => pod.Name));
        _cluster.ChangeSpec<StatefulSet>("default", "db", set => set with { Spec = set.Spec with { Replicas = 1 } });
        _cluster.Settle();
        Assert.Equal(["db-0", "db-1"], _cluster.LivingPods.Select(pod => pod.Name));
        _cluster.Run(4, _drones.Work);
        Assert.Equal(["db-0"], _cluster.LivingPods.Select(pod => pod.Name));
    }

    [Fact]
    public void Template_with_characters_that_JSON_escapes_has_only_one_revision()
    {
        _drones.Join(Samples.Node("a"));
        var set = Samples.StatefulSet("db", 1);
        _cluster.Put(set with
        {
            Spec = set.Spec with
            {
                Template = set.Spec.Template with
                {
                    Spec = set.Spec.Template.Spec with
                    {
                        Containers = [set.Spec.Template.Spec.Containers[0] with { Command = ["sh", "-c", "a > b 2>&1"] }],
                    },
                },
            },
        });
        _cluster.Run(4, _drones.Work);
        Assert.Single(_cluster.All<ControllerRevision>("default"));
    }

    [Fact]
    public void New_stateful_set_adopts_the_revision_that_has_its_template()
    {
        _drones.Join(Samples.Node("a"));
        var set = Samples.StatefulSet("db", 1);
        _cluster.Put(Samples.Stored(new ControllerRevision
        {
            Metadata = new ObjectMeta { Name = "db-earlier", Namespace = "default", Labels = set.Spec.Template.Metadata.Labels },
            Data = RawJson.FromText($"{{\"spec\":{{\"template\":{HiveJson.ToNode(set.Spec.Template).ToJsonString()}}}}}"),
            Revision = 7,
        }));
        _cluster.Put(set);
        _cluster.Run(4, _drones.Work);
        ControllerRevision revision = Assert.Single(_cluster.All<ControllerRevision>("default"));
        Assert.Equal((7, "db"), (revision.Revision, OwnerFacts.ControllerOf(revision)?.Name));
        Assert.Equal("db-earlier", Assert.Single(_cluster.LivingPods).Metadata.Labels.Get("controller-revision-hash"));
    }

    [Fact]
    public void Ordered_stateful_set_with_two_unready_pods_does_not_scale_down()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.StatefulSet("db", 3));
        _cluster.Run(6, _drones.Work);
        BecomeUnready("db-1", "db-2");
        _cluster.ChangeSpec<StatefulSet>("default", "db", set => set with { Spec = set.Spec with { Replicas = 1 } });
        _cluster.Settle();
        Assert.Equal(["db-0", "db-1", "db-2"], _cluster.LivingPods.Select(pod => pod.Name));
    }

    [Fact]
    public void Ordered_stateful_set_scales_down_its_only_unready_pod()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.StatefulSet("db", 3));
        _cluster.Run(6, _drones.Work);
        BecomeUnready("db-2");
        _cluster.ChangeSpec<StatefulSet>("default", "db", set => set with { Spec = set.Spec with { Replicas = 2 } });
        _cluster.Settle();
        Assert.Equal(["db-0", "db-1"], _cluster.LivingPods.Select(pod => pod.Name));
    }

    [Theory]
    [InlineData("""{"spec":"text"}""")]
    [InlineData("""{"spec":{"template":[1]}}""")]
    [InlineData("""{"spec":{},"spec":{"template":{"spec":7}}}""")]
    public void Invalid_controller_revision_does_not_block_its_set(string data)
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.StatefulSet("db", 2));
        _cluster.Run(4, _drones.Work);
        string revision = _cluster.All<ControllerRevision>("default").Single().Name;
        _cluster.Change<ControllerRevision>("default", revision, known => known with { Data = RawJson.FromText(data) });
        _cluster.ChangeSpec<StatefulSet>("default", "db", set => set with { Spec = set.Spec with { Replicas = 3 } });
        _cluster.Run(6, _drones.Work);
        Assert.Equal(3, _cluster.All<Pod>("default").Count);
    }

    [Fact]
    public void Stateful_set_update_stops_at_the_partition()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.StatefulSet("db", 3));
        _cluster.Run(6, _drones.Work);
        _cluster.ChangeSpec<StatefulSet>("default", "db", set => set with
        {
            Spec = set.Spec with
            {
                Template = set.Spec.Template with { Spec = Samples.Spec("db:2") },
                UpdateStrategy = new StatefulSetUpdateStrategy
                {
                    Type = "RollingUpdate",
                    RollingUpdate = new RollingUpdateStatefulSetStrategy { Partition = 2 },
                },
            },
        });
        _cluster.Run(8, _drones.Work);
        Assert.Equal(["db:1", "db:1", "db:2"], _cluster.LivingPods.Select(pod => pod.Spec.Containers[0].Image));
        var status = _cluster.Get<StatefulSet>("default", "db").Status;
        Assert.NotEqual(status.CurrentRevision, status.UpdateRevision);
        Assert.Equal((2, 1), (status.CurrentReplicas, status.UpdatedReplicas));
    }

    [Fact]
    public void Job_completes_when_enough_pods_have_succeeded_and_counts_each_once()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.Job("sum", completions: 3, parallelism: 2));
        int most = 0;
        _cluster.AtEveryRevision = view => most = Math.Max(most, view.All<Pod>().Count(pod => PodStatuses.IsActive(pod.Value)));
        _cluster.Run(8, () => { _drones.Work(); End(PodPhase.Succeeded); });
        var job = _cluster.Get<Job>("default", "sum");
        Assert.Equal((3, 0, 0, 2), (job.Status.Succeeded, job.Status.Failed, job.Status.Active, most));
        Assert.Contains(job.Status.Conditions, condition => condition is { Type: "Complete", Status: "True" });
        Assert.All(_cluster.All<Pod>(), pod => Assert.Empty(pod.Metadata.Finalizers));
    }

    [Fact]
    public void Job_fails_after_its_back_off_limit_and_waits_longer_after_each_failure()
    {
        _drones.Join(Samples.Node("a"));
        var job = Samples.Job("bad", 1, 1);
        _cluster.Put(job with { Spec = job.Spec with { BackoffLimit = 1 } });
        _cluster.Run(5, () => { _drones.Work(); End(PodPhase.Failed); });
        Assert.Single(_cluster.All<Pod>());
        _cluster.Run(15, () => { _drones.Work(); End(PodPhase.Failed); });
        Assert.Equal(2, _cluster.All<Pod>().Count);
        Assert.Contains(_cluster.Get<Job>("default", "bad").Status.Conditions,
            condition => condition is { Type: "Failed", Reason: "BackoffLimitExceeded" });
    }

    [Fact]
    public void Pods_of_a_job_that_a_shutdown_has_ended_are_replaced_at_once()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.Job("wide", 5, 5));
        _cluster.Run(2, () => _drones.Work());
        foreach (Pod pod in _cluster.All<Pod>())
        {
            _cluster.Put(pod with { Status = pod.Status with { Phase = PodPhase.Failed, Reason = NodeShutdown.PodReason } });
        }
        _cluster.Run(2);
        Assert.Equal(10, _cluster.All<Pod>().Count);
    }

    [Fact]
    public void Indexed_job_runs_each_index_once()
    {
        _drones.Join(Samples.Node("a"));
        var job = Samples.Job("parts", 4, 4);
        _cluster.Put(job with { Spec = job.Spec with { CompletionMode = "Indexed" } });
        _cluster.Run(4, () => { _drones.Work(); End(PodPhase.Succeeded); });
        Assert.Equal("0-3", _cluster.Get<Job>("default", "parts").Status.CompletedIndexes);
        Assert.Equal(["0", "1", "2", "3"], _cluster.All<Pod>()
            .Select(pod => pod.Metadata.Annotations.Get(JobLabels.CompletionIndex)).Order());
    }

    [Fact]
    public void Cron_job_creates_a_job_each_minute_and_deletes_the_oldest()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.CronJob("tick", "* * * * *"));
        _cluster.Run(330, () => { _drones.Work(); End(PodPhase.Succeeded); });
        var jobs = _cluster.All<Job>();
        Assert.Equal(3, jobs.Count);
        Assert.All(jobs, job => Assert.Contains(job.Status.Conditions, condition => condition.Type == "Complete"));
        Assert.NotNull(_cluster.Get<CronJob>("default", "tick").Status.LastScheduleTime);
    }

    [Fact]
    public void Disruption_budget_counts_missing_pods_and_allows_the_rest()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.Deployment("web", 4));
        _cluster.Put(new PodDisruptionBudget
        {
            Metadata = new ObjectMeta { Name = "most", Namespace = "default" },
            Spec = new PodDisruptionBudgetSpec { MinAvailable = "50%", Selector = new LabelSelector { MatchLabels = Samples.Web } },
        });
        _cluster.Run(3, _drones.Work);
        var status = _cluster.Get<PodDisruptionBudget>("default", "most").Status;
        Assert.Equal((4, 2, 4, 2), (status.ExpectedPods, status.DesiredHealthy, status.CurrentHealthy, status.DisruptionsAllowed));
        var pod = _cluster.LivingPods[0];
        _cluster.Put(pod with { Status = pod.Status with { Conditions = [] } });
        _cluster.Settle();
        status = _cluster.Get<PodDisruptionBudget>("default", "most").Status;
        Assert.Equal((4, 3, 1), (status.ExpectedPods, status.CurrentHealthy, status.DisruptionsAllowed));
    }

    [Fact]
    public void Revision_has_the_bytes_that_kubectl_computes_and_the_cause_of_the_change()
    {
        _cluster.Put(Written.Object<DaemonSet>("agent", """
            metadata: {annotations: {kubernetes.io/change-cause: first}}
            spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: i, args: [<&>]}]}}}
            """));
        _cluster.Settle();
        ControllerRevision revision = Assert.Single(_cluster.All<ControllerRevision>());
        Assert.StartsWith("""{"spec":{"template":{"$patch":"replace","metadata":{"labels":{"a":"b"}},"spec":"""
            + """{"containers":[{"args":["\u003c\u0026\u003e"],"image":"i",""", $"{revision.Data}", StringComparison.Ordinal);
        Assert.Equal("first", revision.Metadata.Annotations["kubernetes.io/change-cause"]);
    }

    [Fact]
    public void Indexed_job_names_its_pods_by_index_and_reports_a_suspension()
    {
        _cluster.Put(Written.Object<Job>("work", """
            spec: {completionMode: Indexed, completions: 1, suspend: true, template: {spec: {restartPolicy: Never, containers: [{name: c, image: i}]}}}
            """));
        _cluster.Settle();
        _cluster.ChangeSpec<Job>("default", "work", job => job with { Spec = job.Spec with { Suspend = false } });
        _cluster.Settle();
        Assert.StartsWith("work-0-", Assert.Single(_cluster.All<Pod>()).Name, StringComparison.Ordinal);
        Assert.Superset(new HashSet<string> { "Suspended", "Resumed" }, _cluster.All<Event>().Select(told => told.Reason).ToHashSet());
    }

    [Fact]
    public void Deployment_shows_why_its_pods_cannot_be_created_until_they_can()
    {
        DeploymentCondition? Failure() => _cluster.Get<Deployment>("default", "web").Status.Conditions.Find("ReplicaFailure");
        _cluster.Put(Written.Object<ResourceQuota>("none", "spec: {hard: {pods: 0}}"));
        _cluster.Put(Samples.Deployment("web", 1));
        _cluster.Settle();
        Assert.Equal(("True", "FailedCreate"), (Failure()?.Status, Failure()?.Reason));
        Assert.Contains("exceeded quota", Failure()!.Message, StringComparison.Ordinal);
        _cluster.Remove<ResourceQuota>("default", "none");
        _cluster.Run(6);
        Assert.Null(Failure());
    }

    [Fact]
    public void Controller_creates_only_as_many_pods_as_the_quota_allows()
    {
        static OrdinalMap<Quantity> Pods(int most) => OrdinalMap.FromPairs<Quantity>([new("pods", Quantity.FromValue(most))]);
        _drones.Join(Samples.Node("a"));
        _cluster.Put(new ResourceQuota
        {
            Metadata = new ObjectMeta { Name = "few", Namespace = "default" },
            Spec = new ResourceQuotaSpec { Hard = Pods(3) },
        });
        _cluster.Put(Samples.Deployment("web", 4));
        _cluster.Put(Samples.Deployment("api", 4));
        int most = 0;
        _cluster.AtEveryRevision = view => most = Math.Max(most, view.All<Pod>().Count());
        _cluster.Run(10, _drones.Work);
        Assert.Equal((3, 3), (_cluster.LivingPods.Count, most));
        Assert.Equal(Quantity.FromValue(3), _cluster.Get<ResourceQuota>("default", "few").Status.Used["pods"]);
        Assert.Contains(_cluster.All<ReplicaSet>(),
            set => set.Status.Conditions.Any(condition =>
                condition.Message.Contains("exceeded quota: few, requested: pods=1, used: pods=3, limited: pods=3",
                    StringComparison.Ordinal)));
        _cluster.Change<ResourceQuota>("default", "few", quota => quota with { Spec = quota.Spec with { Hard = Pods(100) } });
        _cluster.Run(30, _drones.Work);
        Assert.Equal(8, _cluster.LivingPods.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Pods_are_not_created_if_a_quota_forbids_them_before_the_commit(bool isLowered)
    {
        static ResourceQuota Few(int most) =>
            new()
            {
                Metadata = new ObjectMeta { Name = "few", Namespace = "default" },
                Spec = new ResourceQuotaSpec
                {
                    Hard = OrdinalMap.FromPairs<Quantity>([new("pods", Quantity.FromValue(most))]),
                }
            };
        _drones.Join(Samples.Node("a"));
        if (isLowered) _cluster.Put(Few(10));
        _cluster.Settle();
        _cluster.Put(Samples.ReplicaSet("web", 4));
        _cluster.Node.Step(new ControlInput.Tick(_cluster.Now));
        var decided = _cluster.Node.TakeReady().Propose;
        Assert.NotEmpty(decided);
        _cluster.Put(Few(2));
        foreach (var batch in decided) _cluster.Decide(batch);
        Assert.Empty(_cluster.LivingPods);
        _cluster.Run(10, _drones.Work);
        Assert.Equal(2, _cluster.LivingPods.Count);
    }

    [Fact]
    public void Released_pod_of_a_job_keeps_no_finalizer()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.Job("sum", 1, 1));
        _cluster.Run(2, _drones.Work);
        string name = _cluster.LivingPods.Single().Name;
        _cluster.Change<Pod>("default", name, pod => pod with { Metadata = pod.Metadata with { Labels = StringMap.Empty } });
        _cluster.Settle();
        var released = _cluster.Get<Pod>("default", name).Metadata;
        Assert.Empty(released.OwnerReferences);
        Assert.Empty(released.Finalizers);
    }

    [Fact]
    public void Pods_of_a_job_deleted_without_them_keep_no_finalizer()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.Job("sum", 1, 1));
        _cluster.Run(2, _drones.Work);
        string name = _cluster.LivingPods.Single().Name;
        _cluster.Change<Job>("default", "sum", job => job with
        {
            Metadata = job.Metadata with { DeletionTimestamp = _cluster.Now.Wall.ToTime(), Finalizers = ["orphan"] },
        });
        _cluster.Run(2, _drones.Work);
        Assert.Null(_cluster.Find<Job>("default", "sum"));
        Assert.Empty(_cluster.Get<Pod>("default", name).Metadata.Finalizers);
    }

    [Fact]
    public void Stateful_set_recovers_from_a_failed_update_when_the_template_is_reverted()
    {
        _drones.Join(Samples.Node("a"));
        _cluster.Put(Samples.StatefulSet("db", 2));
        _cluster.Run(5, _drones.Work);
        var good = _cluster.Get<StatefulSet>("default", "db").Spec.Template;
        _cluster.ChangeSpec<StatefulSet>("default", "db",
            set => set with { Spec = set.Spec with { Template = good with { Spec = Samples.Spec("broken:1") } } });
        _cluster.Run(4, () => { if (_cluster.LivingPods.All(pod => pod.Spec.Containers[0].Image != "broken:1")) _drones.Work(); });
        Assert.Contains(_cluster.LivingPods, pod => pod.Spec.Containers[0].Image == "broken:1");
        _cluster.ChangeSpec<StatefulSet>("default", "db", set => set with { Spec = set.Spec with { Template = good } });
        _cluster.Run(4, _drones.Work);
        Assert.All(_cluster.LivingPods, pod => Assert.Equal("db:1", pod.Spec.Containers[0].Image));
        Assert.Equal(2, _cluster.Get<StatefulSet>("default", "db").Status.ReadyReplicas);
    }

    private void BecomeUnready(params string[] pods)
    {
        foreach (string name in pods)
        {
            _cluster.Change<Pod>("default", name, pod => pod with
            {
                Status = pod.Status with
                {
                    Conditions = [.. pod.Status.Conditions.Where(condition => condition.Type != PodConditionType.Ready)],
                },
            });
        }
    }

    private void End(string phase)
    {
        foreach (var pod in _cluster.All<Pod>().Where(pod => pod.Status.Phase == PodPhase.Running))
        {
            _cluster.Put(pod with { Status = pod.Status with { Phase = phase } });
        }
    }
}
