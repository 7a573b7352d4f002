using Hive.Backups.Restores;
using Hive.Objects;
using Hive.Tests.Moving;
using Hive.Transfer.Volumes;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>The node n1 has the most room, and n2 the most memory.</summary>
public sealed class CopyPlacementTests
{
    private const string Both =
        "volumes: [{name: a, persistentVolumeClaim: {claimName: data}}, {name: b, persistentVolumeClaim: {claimName: conf}}]";

    private readonly List<HiveObject> _objects = [NodeOf("n1", "1Gi"), NodeOf("n2", "8Gi")];

    [Theory]
    [InlineData("containers: []", 10, "n1")]
    [InlineData("nodeSelector: {kubernetes.io/hostname: n2}", 10, "n2")]
    [InlineData("containers: [{name: c, resources: {requests: {memory: 2Gi}}}]", 10, "n2")]
    [InlineData("nodeSelector: {kubernetes.io/hostname: n2}", 30, null)]
    [InlineData("nodeName: lost", 10, null)]
    public void Claims_of_a_workload_without_pods_go_to_one_node_that_suits_it(string spec, long bytes, string? node)
    {
        Deploy(spec);

        PlacedClaims placed = Assert.Single(Place(Request("data", bytes), Request("conf", bytes)));

        Assert.Equal((node, node is null), (placed.Node, placed.Problem is not null));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Claim_follows_one_that_was_restored_before_by_its_template_or_by_the_backup(bool hasTemplate)
    {
        if (hasTemplate) Deploy("containers: []");
        PersistentVolume volume = LeftFolders.VolumeFor("folder", "n2");
        _objects.Add(volume with
        {
            Spec = volume.Spec with { ClaimRef = new() { Namespace = "shop", Name = "data" } },
            Status = new() { Phase = PersistentVolumePhase.Bound },
        });

        Assert.Equal("n2", Place(Request("conf", 1) with { Neighbours = hasTemplate ? [] : [new("shop", "data")] })[0].Node);
    }

    [Fact]
    public void Replicas_that_exclude_each_other_get_different_nodes()
    {
        _objects.Add(Read<StatefulSet>("""
            apps/v1 StatefulSet shop/db | | spec: {replicas: 2, volumeClaimTemplates: [{metadata: {name: rows}}], template: {
              metadata: {labels: {app: db}}, spec: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [
              {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: db}}}]}}}}}
            """));

        var placed = Place(Request("rows-db-0", 1) with { Preferred = "n1" }, Request("rows-db-1", 1) with { Preferred = "n1" });

        Assert.Equal(["n1", "n2"], placed.Select(one => one.Node));
    }

    [Fact]
    public void Many_claims_fill_no_disk_beyond_its_room()
    {
        ILookup<string?, PlacedClaims> byNode = Place([.. Enumerable.Range(0, 200).Select(at => Request($"c{at}", 1))])
            .ToLookup(one => one.Node);

        Assert.Equal((100, 50, 50), (byNode["n1"].Count(), byNode["n2"].Count(), byNode[null].Count()));
    }

    private static T Read<T>(string line) where T : HiveObject, new() => VolumeObjects.Read<T>(Saved.Read(line)[0].Json);

    private static Node NodeOf(string name, string memory) => Read<Node>($$"""
        v1 Node {{name}} | labels: {kubernetes.io/hostname: {{name}} } |
          status: {allocatable: {cpu: "1", memory: {{memory}}, pods: "100"}, conditions: [{type: Ready, status: "True"}]}
        """);

    private static PlacementRequest Request(string claim, long bytes) => new(new ClaimName("shop", claim), bytes);

    private void Deploy(string spec) =>
        _objects.Add(Read<Deployment>($"apps/v1 Deployment shop/app | | spec: {{replicas: 0, template: {{spec: {{{Both}, {spec}}}}}}}"));

    private List<PlacedClaims> Place(params PlacementRequest[] requests) =>
        new CopyPlacement(_objects, new Dictionary<string, long> { ["n1"] = 100, ["n2"] = 50 }).Place(requests);
}
