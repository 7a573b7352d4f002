using Hive.Objects;
using Hive.Objects.Contracts;
using Xunit;

namespace Hive.Diagnoses.Tests;

public sealed class StandbyVolumeTests
{
    private static readonly StandbyRecord Well = StandbyRecord.New("n1", 60, default) with { Standby = "n2" };

    private readonly World _world = new();

    [Fact]
    public void Failover_that_waits_names_its_command()
    {
        Diagnosis found = Assert.Single(Why(Well with { Problem = new("n1 is silent", StopsPods: true, Offer: "n2") }));

        Assert.Equal(("standby-waits", Severity.Failure), (found.Rule, found.Severity));
        Assert.Matches("hive volume failover c -n .* --to n2", found.Remedy);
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

    private IReadOnlyList<Diagnosis> Why(StandbyRecord record)
    {
        HiveObject claim = _world.Put("{kind: PersistentVolumeClaim, metadata: {name: c}, spec: {volumeName: v}, status: {phase: Bound}}");
        _world.Put($$"""
            {kind: PersistentVolume, metadata: {name: v, annotations: {hive.io/standby: '{{StandbyJson.Write(record)}}'} },
              spec: {csi: {driver: hive.io/local, volumeHandle: v}, claimRef: {namespace: {{claim.Metadata.Namespace}}, name: c} } }
            """);
        return Diagnoser.Examine(new ClusterView(_world, _world.Now), _world).Diagnoses;
    }
}
