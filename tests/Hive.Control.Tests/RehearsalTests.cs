using System.Text;
using Hive.Control.Rehearsals;
using Hive.Control.Scheduling;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Tests;

/// <summary>Tests the answers to "what would happen" and "why is this pod on its node".</summary>
public sealed class RehearsalTests
{
    private readonly Cluster _cluster = Cluster.Leading();

    private IReadOnlyList<PodForecast> Rehearse(Action<StoreBranch> change, params string[] lost)
    {
        Assert.Equal(StoreError.None, StoreBranch.TryMake(_cluster.Store.Snapshot(), Revision.Zero, Prefixes, out var branch));
        change(branch!);
        var rehearsal = new Rehearsal(branch!, StandardControllers.Create(ControlLimits.Default), ControlLimits.Default with
        {
            Rethrow = true,
        }, lost);
        var before = rehearsal.View.All<Pod>().Select(pod => pod.Value).ToList();
        Assert.True(rehearsal.Run(TimeSpan.FromMinutes(15)));
        return Forecast.Between(before, [.. rehearsal.View.All<Pod>().Select(pod => pod.Value)], lost);
    }

    private static IEnumerable<ReadOnlyMemory<byte>> Prefixes =>
        ModelScan.Prefixes.Select(prefix => (ReadOnlyMemory<byte>)Encoding.UTF8.GetBytes(prefix));

    /// <summary>A node whose drone renews its session.</summary>
    private void Join(string name, string cpu, StringMap? labels = null)
    {
        Node sample = Samples.Node(name, cpu: cpu);
        var node = _cluster.Put(sample with { Metadata = sample.Metadata with { Labels = labels ?? sample.Metadata.Labels } });
        var lease = new LeaseId(name[^1]);
        _cluster.Apply(new LeaseGrantCommand(lease, 4));
        var record = $$"""{"nodeUid":"{{node.Metadata.Uid}}","bootId":"b","lease":"{{lease}}"}""";
        _cluster.Apply(new MutateCommand(new PutOperation(new ObjectKey(Resources.Sessions, "", name).ToStoreKey(),
            Encoding.UTF8.GetBytes(record), lease)));
        _cluster.Feed();
    }

    private static void Put(StoreBranch branch, HiveObject value, string resource) => branch.Apply(new MutateCommand(
        new PutOperation(new ObjectKey(resource, value.Metadata.Namespace, value.Metadata.Name).ToStoreKey(),
            HiveJson.Write(value with { Metadata = value.Metadata with { Uid = "new", Generation = 1 } }))));

    [Fact]
    public void Rehearsed_deployment_is_placed_without_changing_the_cluster()
    {
        Join("n1", cpu: "1");
        Join("n2", cpu: "1");
        _cluster.Put(new Namespace { Metadata = new ObjectMeta { Name = "default" } });
        _cluster.Settle();
        var revision = _cluster.Store.Revision;

        var pods = Rehearse(branch => Put(branch, Samples.Deployment("shop", 3) with
        {
            Spec = Samples.Deployment("shop", 3).Spec with { Template = Samples.Template(cpu: "700m") },
        }, "deployments.apps"));

        Assert.Equal(["n1", "n2"], pods.Where(pod => pod.Fate == PodFate.Starts).Select(pod => pod.Node).Order());
        Assert.Equal("0/2 nodes are available: 2 Insufficient cpu.", Assert.Single(pods, pod => pod.Fate == PodFate.Pending).Reason);
        Assert.Equal(revision, _cluster.Store.Revision);
    }

    [Fact]
    public void Pods_of_a_lost_node_are_replaced_on_the_others()
    {
        for (var i = 1; i <= 4; i++) Join($"n{i}", cpu: "2");
        _cluster.Put(new Namespace { Metadata = new ObjectMeta { Name = "default" } });
        _cluster.Put(Samples.Deployment("shop", 4));
        _cluster.Settle();

        var pods = Rehearse(_ => { }, "n2");

        Assert.Equal("n2", Assert.Single(pods, pod => pod.Fate == PodFate.Ends).Node);
        Assert.NotEqual("n2", Assert.Single(pods, pod => pod.Fate == PodFate.Starts).Node);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Pod_of_a_lost_node_follows_its_volume_if_the_standby_has_a_copy(bool hasCopy)
    {
        for (var i = 1; i <= 3; i++) Join($"n{i}", cpu: "2");
        _cluster.Put(new Namespace { Metadata = new ObjectMeta { Name = "default" } });
        PersistentVolumeClaim claim = _cluster.Put(new PersistentVolumeClaim
        {
            Metadata = new() { Namespace = "default", Name = "data" },
            Spec = new() { VolumeName = "v" },
            Status = new() { Phase = PersistentVolumeClaimPhase.Bound },
        });
        var spec = new PersistentVolumeSpec
        {
            Csi = new() { Driver = LocalStorage.Provisioner, VolumeHandle = "v" },
            NodeAffinity = LocalStorage.AffinityTo("n1"),
            ClaimRef = new() { Namespace = "default", Name = "data", Uid = claim.Metadata.Uid },
        };
        StandbyRecord record = StandbyRecord.New("n1", 60, default) with { IsStarted = true, Standby = "n3", HasCopy = hasCopy };
        _cluster.Put(StandbyStorage.With(new PersistentVolume { Metadata = new() { Name = "v" }, Spec = spec }, record));
        PodSpec pod = Samples.Spec() with { Volumes = [new() { Name = "data", PersistentVolumeClaim = new() { ClaimName = "data" } }] };
        Deployment database = Samples.Deployment("db", 1);
        _cluster.Put(database with { Spec = database.Spec with { Template = database.Spec.Template with { Spec = pod } } });
        _cluster.Settle();

        var pods = Rehearse(_ => { }, "n1");

        Assert.Equal(hasCopy ? ["n3"] : [], pods.Where(one => one.Fate == PodFate.Starts).Select(one => one.Node));
    }

    [Theory]
    [InlineData(null, true)]
    [InlineData("false", false)]
    public void First_claim_with_a_standby_gets_a_volume_unless_the_node_cannot_hold_one(string? label, bool starts)
    {
        Join("n1", cpu: "2", label is null ? null : StringMap.Of((StandbyStorage.NodeLabel, label)));
        _cluster.Put(new Namespace { Metadata = new ObjectMeta { Name = "default" } });
        _cluster.Put(BuiltInClasses.Create(StandbyStorage.ClassName));
        _cluster.Put(new PersistentVolumeClaim
        {
            Metadata = new() { Namespace = "default", Name = "data" },
            Spec = Situations.Claim("data").Spec with { StorageClassName = StandbyStorage.ClassName, VolumeMode = "Filesystem" },
            Status = new() { Phase = PersistentVolumeClaimPhase.Pending },
        });
        _cluster.Settle();
        PodSpec pod = Samples.Spec() with { Volumes = [new() { Name = "data", PersistentVolumeClaim = new() { ClaimName = "data" } }] };
        Deployment database = Samples.Deployment("db", 1);
        database = database with { Spec = database.Spec with { Template = database.Spec.Template with { Spec = pod } } };

        var pods = Rehearse(branch => Put(branch, database, Resources.Deployments));

        Assert.Equal(starts, Assert.Single(pods).Fate == PodFate.Starts);
    }

    [Fact]
    public void Pods_of_the_only_node_end_with_it()
    {
        Join("n1", cpu: "2");
        _cluster.Put(new Namespace { Metadata = new ObjectMeta { Name = "default" } });
        _cluster.Put(Samples.Deployment("shop", 2));
        _cluster.Settle();

        var pods = Rehearse(_ => { }, "n1");

        Assert.Equal(2, pods.Count(pod => pod is { Fate: PodFate.Ends, Node: "n1" }));
        Assert.DoesNotContain(pods, pod => pod.Fate == PodFate.Starts);
    }

    [Fact]
    public void Pod_that_was_there_and_waited_is_told_as_one_that_starts()
    {
        Join("n1", cpu: "1");
        _cluster.Put(Samples.Pod("alone", Samples.Spec(cpu: "700m")));
        var pod = Assert.Single(Rehearse(_ => { }));
        Assert.Equal(("alone", PodFate.Starts, "n1"), (pod.Name, pod.Fate, pod.Node));
    }

    [Fact]
    public void Workload_whose_pods_a_quota_refuses_is_named()
    {
        _cluster.Put(new ResourceQuota
        {
            Metadata = new ObjectMeta { Name = "few", Namespace = "default" },
            Spec = new ResourceQuotaSpec { Hard = OrdinalMap.FromPairs<Quantity>([new("pods", Quantity.FromValue(1))]) },
        });
        var revision = _cluster.Store.Revision;
        _cluster.Put(Samples.ReplicaSet("web", 3));
        _cluster.Settle();
        var refused = Assert.Single(Forecast.RefusedSince(_cluster.View, revision));
        Assert.Equal(("default", "replicaset/web"), (refused.Namespace, refused.Workload));
        Assert.Contains("exceeded quota: few, requested: pods=1, used: pods=1, limited: pods=1", refused.Reason, StringComparison.Ordinal);
        Assert.Empty(Forecast.RefusedSince(_cluster.View, _cluster.Store.Revision));
    }

    [Fact]
    public void Report_contains_the_result_for_each_node()
    {
        _cluster.Put(Samples.Node("small", cpu: "1"));
        _cluster.Put(Samples.Node("large"));
        var tainted = Samples.Node("tainted");
        _cluster.Put(tainted with { Spec = new NodeSpec { Taints = [new Taint { Key = "gpu", Value = "yes", Effect = "NoSchedule" }] } });

        var report = PlacementReport.Of(_cluster.View, Samples.Pod("big", Samples.Spec(cpu: "2")), []);

        Assert.Equal("large", report.Best);
        Assert.Equal(["large: ", "small: Insufficient cpu", "tainted: node(s) had untolerated taint {gpu: yes}"],
            report.Nodes.Select(node => $"{node.Node}: {string.Join(", ", node.Reasons)}"));
    }

    [Fact]
    public void Report_names_a_volume_on_a_node_that_is_gone()
    {
        var there = new NodeSelectorRequirement { Key = "kubernetes.io/hostname", Operator = NodeSelectorOperator.In, Values = ["gone"] };
        var nodes = new NodeSelector { NodeSelectorTerms = [new NodeSelectorTerm { MatchExpressions = [there] }] };
        _cluster.Put(Samples.Node("other"));
        _cluster.Put(new PersistentVolume
        {
            Metadata = new ObjectMeta { Name = "disk", Uid = "disk" },
            Spec = new PersistentVolumeSpec { NodeAffinity = new VolumeNodeAffinity { Required = nodes } },
        });
        _cluster.Put(new PersistentVolumeClaim
        {
            Metadata = new ObjectMeta { Namespace = "default", Name = "data", Uid = "data" },
            Spec = new PersistentVolumeClaimSpec { VolumeName = "disk" },
            Status = new PersistentVolumeClaimStatus { Phase = PersistentVolumeClaimPhase.Bound },
        });
        var volume = new Volume { Name = "data", PersistentVolumeClaim = new() { ClaimName = "data" } };

        var report = PlacementReport.Of(_cluster.View, Samples.Pod("db", Samples.Spec() with { Volumes = [volume] }), []);

        Assert.Equal("", report.Best);
        Assert.Equal(["a volume of the pod is on another node"], Assert.Single(report.Nodes).Reasons);
    }

    [Fact]
    public void Report_contains_the_pods_that_would_be_displaced()
    {
        _cluster.Put(Samples.Node("n1", cpu: "2"));
        _cluster.Put(Samples.Pod("leaving", Samples.Spec(cpu: "1"), node: "n1") is var pod ? pod
            with
        { Metadata = pod.Metadata with { DeletionTimestamp = new Time(9) } } : pod);
        _cluster.Put(Samples.Pod("common", Samples.Spec(cpu: "1"), node: "n1"));

        var report = PlacementReport.Of(_cluster.View, Samples.Pod("important", Samples.Spec(cpu: "2") with { Priority = 10 }), []);

        Assert.Equal(("", "n1"), (report.Best, report.Room!.Node));
        Assert.Equal(["common", "leaving"], report.Room.Ending.Select(key => key.Name));
    }
}
