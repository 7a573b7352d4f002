using Hive.Client.Kubernetes;
using Hive.Compose;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Operations;
using Hive.Transfer.Reading;
using Hive.Transfer.Volumes;

namespace Hive.Commands.Applying;

/// <summary>
/// Chooses one node for the claims of services that share volumes, before the first of them is bound.
/// Otherwise each service would bind its new claims where it starts, and the next one might reach no node.
/// </summary>
internal sealed class ClaimPlacement
{
    /// <summary>The node of each claim that has one, or will get one.</summary>
    private readonly Dictionary<string, string> _nodes = [];

    private ClaimPlacement()
    {
    }

    /// <summary>Changes nothing. A user who may not list volumes places new claims only beside pods that run.</summary>
    public static async Task<ClaimPlacement> PlanAsync(
        KubernetesClient client, string space, IReadOnlyList<ClaimPlan> plans, LiveProject live, CancellationToken cancellation)
    {
        var placement = new ClaimPlacement();
        ClaimPlan[] grouped = [.. plans.Where(plan => plan.Companions.Count > 1 || plan.Source is not null)];
        if (grouped.Length == 0) return placement;

        var reader = new ObjectReader(client, space, cancellation);
        bool seesVolumes = (await client.GetAsync("/api/v1/persistentvolumes?limit=1", cancellation)).Code != 403;
        placement.NotePresent(live, seesVolumes ? await reader.ListAsync<PersistentVolume>() : []);

        // Not every node can hold a volume with a standby, so such a claim chooses for its group.
        foreach (ClaimPlan plan in grouped.OrderByDescending(plan => StorageClasses.Of(ClaimOf(plan)) == StandbyStorage.ClassName))
        {
            if (placement._nodes.ContainsKey(plan.Claim.Name)) continue;
            string? node = plan.Companions.Select(placement.NodeOf).FirstOrDefault(known => known is not null);
            bool needsNode = plan.IsInSharedGroup || plan.Source is not null;
            bool mayChoose = needsNode && seesVolumes;
            if (mayChoose) node ??= await ChooseAsync(client, reader, plan, cancellation);
            if (node is not null) placement._nodes[plan.Claim.Name] = node;
        }
        return placement;
    }

    /// <summary>Returns null if the scheduler may choose.</summary>
    public string? NodeOf(string claim) => _nodes.GetValueOrDefault(claim);

    /// <summary>Returns the commands that bring the claims of a group to the node that has most of them.</summary>
    public IEnumerable<ShellCommand> MovesOf(IReadOnlyList<string> group, string space, LiveProject live)
    {
        string[] bound = [.. group.Where(claim => live.FindClaim(claim)?.Spec.VolumeName.Length > 0 && NodeOf(claim) is not null)];
        string? target = bound.GroupBy(claim => _nodes[claim]).MaxBy(claims => claims.Count())?.Key;
        return bound.Where(claim => _nodes[claim] != target)
            .Select(claim => ShellCommand.Of($"hive volume move {claim} -n {space} --to {target}"));
    }

    private static PersistentVolumeClaim ClaimOf(ClaimPlan plan) => VolumeObjects.Read<PersistentVolumeClaim>(plan.Claim.Document);

    /// <summary>Returns null while no node is ready. A claim for that case waits for its first pod.</summary>
    private static async Task<string?> ChooseAsync(
        KubernetesClient client, ObjectReader reader, ClaimPlan plan, CancellationToken cancellation)
    {
        // A service tolerates no taint, so a plain pod stands for it.
        Node[] selected = await reader.ListAsync<Node>(plan.NodeSelector.ToString());
        string? first = selected.FirstOrDefault(node => NodeFit.Obstacle(node, [new Pod()]) is null)?.Name;
        if (first is null || !plan.NodeSelector.IsEmpty) return first;
        PersistentVolumeClaim claim = ClaimOf(plan);
        return await new ClaimData(client, claim.Namespace, claim.Name, cancellation).ChooseNodeAsync(claim);
    }

    /// <summary>A volume knows its node best, because a claim keeps its annotation after a move.</summary>
    private void NotePresent(LiveProject live, PersistentVolume[] volumes)
    {
        foreach (PersistentVolumeClaim claim in live.AllClaims)
        {
            PersistentVolume? volume = volumes.FirstOrDefault(one => one.Name == claim.Spec.VolumeName);
            if (volume is not null && !LocalStorage.Owns(volume)) continue;
            bool isUnbound = claim.Spec.VolumeName.Length == 0;
            string? node = volume is not null ? LocalStorage.NodeOf(volume)
                : isUnbound ? claim.Metadata.Annotations.Get(VolumeAnnotations.SelectedNode)
                : live.FindNodeOfUser(claim);
            if (node is not null) _nodes[claim.Name] = node;
        }
    }
}
