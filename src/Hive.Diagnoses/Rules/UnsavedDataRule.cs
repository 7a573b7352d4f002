namespace Hive.Diagnoses;

/// <summary>A container writes its data outside its volumes while its claim stays empty. The next pod would lack that data.</summary>
internal static class UnsavedDataRule
{
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        if (!space.Cluster.Sights.HasUnsavedData) yield break;
        foreach (Pod pod in space.Each<Pod>())
        {
            if (space.Cluster.Sights.UnsavedOf(pod) is not { } data || FindClaim(pod, data.Container) is not var (claim, path)) continue;
            string Cause(string place) =>
                $"container {data.Container} holds {data.Mebibytes} MiB {place}, and its claim {claim} at {path} is empty";

            const string Outside = "outside its volumes";
            string cause = Cause(space.Cluster.MayReadLog(pod) ? $"in {data.Folder}, {Outside}" : Outside);
            var finding = new Finding("unsaved-data", cause,
                $"A new pod starts without these files. If you need them, copy them into {path}, "
                + "and then mount the claim where the program writes.")
            {
                Key = data.Container,
                PublicCause = Cause(Outside),
                Severity = Severity.Warning,
            };
            ObjectName subject = space.WorkloadOf(pod) is { } workload ? space.SubjectOf(workload) : space.Cluster.NameOf(pod);
            yield return new Trouble(subject, "may lose data when its pod is replaced", finding)
            {
                Affected = [ClusterView.NameOf<PersistentVolumeClaim>(space.Name, claim), space.Cluster.NameOf(pod)],
            };
        }
    }

    private static (string Claim, string Path)? FindClaim(Pod pod, string container)
    {
        IEnumerable<(string, string)?> claims =
            from mount in pod.Spec.Containers.Where(one => one.Name == container).SelectMany(one => one.VolumeMounts)
            join volume in pod.Spec.Volumes on mount.Name equals volume.Name
            where !mount.ReadOnly && volume.PersistentVolumeClaim is { ReadOnly: false }
            select ((string, string)?)(volume.PersistentVolumeClaim!.ClaimName, mount.MountPath);
        return claims.FirstOrDefault();
    }
}
