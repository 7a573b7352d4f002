using System.Globalization;
using Hive.Objects;

namespace Hive.Backups.Restores;

internal readonly record struct ClaimName(string Namespace, string Name)
{
    public static ClaimName Of(PersistentVolumeClaim claim) => new(claim.Namespace, claim.Name);

    public static IEnumerable<ClaimName> AllOf(Pod pod) => PodClaims.Of(pod).Select(name => new ClaimName(pod.Namespace, name));

    public override string ToString() => $"{Namespace}/{Name}";
}

/// <summary>A pod that uses a claim, or that a workload would make for it.</summary>
/// <param name="MustRun">False if its workload is scaled down, or runs only at times.</param>
internal sealed record ClaimUser(Pod Pod, bool MustRun);

/// <summary>Finds what needs a claim. It reads templates too, because a workload has no pods while it waits for a restore. Pure.</summary>
internal sealed class ClaimUsers(IReadOnlyList<HiveObject> objects)
{
    private readonly ILookup<string, HiveObject> _workloads = objects
        .Where(item => item is Deployment or StatefulSet or CronJob || (item is Pod pod && !PodStatuses.HasEnded(pod)))
        .ToLookup(item => item.Namespace);

    /// <summary>One pod for each workload.</summary>
    public ClaimUser[] Of(ClaimName claim)
    {
        bool Uses(Pod pod) => PodClaims.Of(pod).Contains(claim.Name);
        IEnumerable<HiveObject> near = _workloads[claim.Namespace];
        ClaimUser[] planned = [.. near.Select(item => FromTemplate(item, claim.Name)).OfType<ClaimUser>().Where(user => Uses(user.Pod))];
        IEnumerable<ClaimUser> others = near.OfType<Pod>().Where(Uses)
            .Where(pod => planned.Length == 0 || OwnerFacts.ControllerOf(pod)?.Kind is not ("ReplicaSet" or "StatefulSet"))
            .DistinctBy(pod => OwnerFacts.ControllerOf(pod)?.Uid ?? pod.Name)
            .Select(pod => new ClaimUser(pod with { Spec = pod.Spec with { NodeName = "" } }, pod.Spec.RestartPolicy == "Always"));
        return [.. planned, .. others];
    }

    private static ClaimUser? FromTemplate(HiveObject workload, string claim) => workload switch
    {
        Deployment deployment => new(PodOf(workload, workload.Name, deployment.Spec.Template), deployment.Spec.Replicas != 0),
        CronJob job => new(PodOf(workload, workload.Name, job.Spec.JobTemplate.Spec.Template), MustRun: false),
        StatefulSet set => OfSet(set, claim),
        _ => null,
    };

    /// <summary>A claim from a template ends with the number of its pod.</summary>
    private static ClaimUser OfSet(StatefulSet set, string claim)
    {
        int first = set.Spec.Ordinals?.Start ?? 0;
        bool hasNumber = int.TryParse(claim.Split('-')[^1], NumberStyles.None, CultureInfo.InvariantCulture, out int ordinal);
        if (!hasNumber || !set.Spec.VolumeClaimTemplates.Any(one => claim == $"{one.Name}-{set.Name}-{ordinal}")) ordinal = first;

        Pod pod = PodOf(set, $"{set.Name}-{ordinal}", set.Spec.Template);
        IEnumerable<Volume> own = set.Spec.VolumeClaimTemplates.Select(
            template => new Volume { Name = template.Name, PersistentVolumeClaim = new() { ClaimName = $"{template.Name}-{pod.Name}" } });
        bool mustRun = ordinal >= first && ordinal - first < (set.Spec.Replicas ?? 1);
        return new ClaimUser(pod with { Spec = pod.Spec with { Volumes = [.. own.UnionBy(pod.Spec.Volumes, one => one.Name)] } }, mustRun);
    }

    private static Pod PodOf(HiveObject workload, string name, PodTemplateSpec template) => new()
    {
        Metadata = template.Metadata with { Namespace = workload.Namespace, Name = name, Uid = $"{workload.Metadata.Uid}-{name}" },
        Spec = template.Spec,
    };
}
