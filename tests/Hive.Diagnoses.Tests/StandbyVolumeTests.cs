using Hive.Objects;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Diagnoses.Tests;

public sealed class StandbyVolumeTests
{
    private static readonly StandbyRecord Well = StandbyRecord.New("n1", 60, default) with { Standby = "n2" };

    private readonly World _world = new();
    private QueenFacts[] _queens = [];

    [Fact]
    public void Failover_that_waits_names_its_command()
    {
        Diagnosis found = Assert.Single(Why(Well with { Problem = new("n1 is silent", StopsPods: true, Offer: "n2") }));

        Assert.Equal(("standby-waits", Severity.Failure), (found.Rule, found.Severity));
        Assert.Matches("hive volume failover c -n .* --to n2", found.Remedy);
    }

    [Fact]
    public void Forgotten_pod_that_blocks_a_failover_is_named_in_the_remedy()
    {
        _world.Put("{kind: Pod, metadata: {name: p}, spec: {nodeName: n1, volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]}}");

        IEnumerable<Diagnosis> found = Why(Well with { Problem = new("the pod p has no controller", StopsPods: true) });

        Assert.Matches("hive delete pod p -n .* --grace-period 0s", found.First(one => one.Rule == "standby-waits").Remedy);
    }

    [Theory]
    [InlineData("10.0.0.1", 1, true)]
    [InlineData("10.0.0.1", 3, false)]
    [InlineData("10.0.0.3", 1, false)]
    public void Queen_on_the_primary_is_a_warning_if_the_majority_needs_it(string host, int count, bool warns)
    {
        foreach (int number in (int[])[1, 2])
        {
            _world.Put($$"""
                {kind: Node, metadata: {name: n{{number}} },
                  status: {conditions: [{type: Ready, status: 'True'}], addresses: [{type: InternalIP, address: 10.0.0.{{number}} }]} }
                """);
        }
        _queens = [.. Enumerable.Range(0, count).Select(number => new QueenFacts($"q{number}", $"https://{host}:2379", "follower", []))];

        Assert.Equal(warns, Why(Well).Any(one => one.Rule == "standby-late"));
    }

    [Fact]
    public void Late_standby_is_a_warning()
    {
        Diagnosis found = Assert.Single(Why(Well with { Problem = new("its standby n2 does not answer") }));

        Assert.Equal(("standby-late", Severity.Warning), (found.Rule, found.Severity));
    }

    [Fact]
    public void Failover_is_told_for_a_day_with_its_moment()
    {
        long now = _world.Now.ToUnixTimeSeconds();
        var failover = new StandbyFailover("n2", 7, new SnapshotId(7, 1, now - 12), now);

        Diagnosis found = Assert.Single(Why(Well with { LastFailover = failover }));

        Assert.Equal("standby-failover", found.Rule);
        Assert.Contains($"{failover.BackTo.Taken}", found.Cause, StringComparison.Ordinal);
        Assert.Contains("hive volume restore v-kept-7", found.Remedy, StringComparison.Ordinal);
        Assert.Empty(Why(Well with { LastFailover = failover with { UnixSeconds = now - 90_000 } }));
    }

    [Fact]
    public void Failover_offers_no_files_that_the_former_primary_lacks()
    {
        long now = _world.Now.ToUnixTimeSeconds();
        var failover = new StandbyFailover("n2", 7, new SnapshotId(7, 1, now - 12), now);

        Diagnosis found = Assert.Single(Why(Well with { LastFailover = failover, LacksKeptFiles = true }));

        Assert.Contains($"{failover.BackTo.Taken}", found.Cause, StringComparison.Ordinal);
        Assert.DoesNotContain("hive volume restore", found.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Failover_says_that_a_disk_without_the_files_went_back(bool wasKnownAtFailover)
    {
        long now = _world.Now.ToUnixTimeSeconds();
        StandbySetback? setback = wasKnownAtFailover ? new StandbySetback() : null;
        var failover = new StandbyFailover("n2", 7, new SnapshotId(7, 1, now - 12), now, setback);

        Diagnosis found = Assert.Single(Why(Well with { LastFailover = failover, LacksKeptFiles = true }));

        Assert.Matches("disk (of n2 )?went back", $"{found.Cause}. {found.Remedy}");
    }

    [Theory]
    [InlineData("n2", "Once n2 is back with its disk")]
    [InlineData("gone", "Node gone was removed")]
    public void Failover_waits_only_for_a_node_that_is_in_the_cluster(string node, string start)
    {
        _world.Put("{kind: Node, metadata: {name: n2}, status: {conditions: [{type: Ready, status: 'True'}]}}");
        long now = _world.Now.ToUnixTimeSeconds();
        var failover = new StandbyFailover(node, 7, new SnapshotId(7, 1, now - 12), now);

        Diagnosis found = Assert.Single(Why(Well with { LastFailover = failover }));

        Assert.StartsWith(start, found.Remedy, StringComparison.Ordinal);
        Assert.Contains("hive volume restore v-kept-7", found.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Fork_names_its_moment_and_the_kept_files()
    {
        long now = _world.Now.ToUnixTimeSeconds();
        var fork = new StandbyFork("n2", new SnapshotId(7, 9, now - 12), now, BackTo: new SnapshotId(7, 1, now - 900));

        Diagnosis found = Assert.Single(Why(Well with { LastFork = fork }));

        Assert.Equal("standby-fork", found.Rule);
        Assert.Contains($"went back to {fork.BackTo!.Taken}", found.Cause, StringComparison.Ordinal);
        Assert.Contains($"hive volume restore v-kept-{fork.Kept} --node {fork.Node} ", found.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Fork_of_a_former_primary_names_its_writable_copy()
    {
        long now = _world.Now.ToUnixTimeSeconds();
        var fork = new StandbyFork("n2", new SnapshotId(7, 9, now - 12), now) { HasOwnCopy = true };

        Diagnosis found = Assert.Single(Why(Well with { LastFork = fork }));

        Assert.Contains($"hive volume restore v-kept-7 --node n2 -n {found.Subject.Namespace} ", found.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Interrupted_rollback_says_how_to_finish()
    {
        long now = _world.Now.ToUnixTimeSeconds();
        var pending = new PendingRollback(new SnapshotId(7, 1, 5), "417", now - 60);

        Diagnosis found = Assert.Single(Why(Well with { PendingRollback = pending }));

        Assert.Equal("standby-rollback", found.Rule);
        Assert.Matches("--to 417.*hive volume rollback c -n .* --to 7-1-5", found.Remedy);
        Assert.Empty(Why(Well with { PendingRollback = pending with { UnixSeconds = now } }));
        Assert.Empty(Why(Well with { PendingRollback = pending, Change = new(StandbyChangeKind.Rollback) }));
    }

    [Fact]
    public void Removed_primary_is_no_reason_to_delete_the_claim()
    {
        _world.Put("{kind: Pod, metadata: {name: p}, spec: {volumes: [{name: v, persistentVolumeClaim: {claimName: c}}]}}");

        Diagnosis found = Assert.Single(Why(Well with { Primary = "gone", HasCopy = true }));

        Assert.StartsWith("Keep the claim", found.Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(89, null)]
    [InlineData(91, "claim-outgrown")]
    public void Claim_that_is_nearly_full_is_a_warning(int mebibytes, string? rule) =>
        Assert.Equal(rule, Why(Well, new FolderSize("n1", "v", mebibytes << 20)).SingleOrDefault()?.Rule);

    private IReadOnlyList<Diagnosis> Why(StandbyRecord record, params FolderSize[] folders)
    {
        HiveObject claim = _world.Put("{kind: PersistentVolumeClaim, metadata: {name: c}, "
            + "spec: {volumeName: v, resources: {requests: {storage: 100Mi}}}, status: {phase: Bound}}");
        _world.Put($$"""
            {kind: PersistentVolume, metadata: {name: v, annotations: {hive.io/standby: '{{StandbyJson.Write(record)}}'} },
              spec: {csi: {driver: hive.io/local, volumeHandle: v}, claimRef: {namespace: {{claim.Metadata.Namespace}}, name: c},
                nodeAffinity: {required:
                  {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [n1]}]}]} } } }
            """);
        var volumes = new VolumeFacts { Folders = folders.ToLookup(folder => folder.Name) };
        var facts = new ClusterFacts { Volumes = volumes, Queens = _queens };
        return Diagnoser.Examine(new ClusterView(_world, _world.Now) { Facts = facts }, _world).Diagnoses;
    }
}
