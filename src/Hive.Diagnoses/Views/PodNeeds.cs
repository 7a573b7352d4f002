namespace Hive.Diagnoses;

/// <summary>Tells a rehearsal, which runs no containers, whether a pod could start.</summary>
public static class PodNeeds
{
    /// <summary>Names the first ConfigMap, Secret or key that the pod needs and that does not exist. Null if there is none.</summary>
    public static string? Lack(IObjectSource source, Pod pod)
    {
        foreach (Reference used in References.Of(pod.Spec).Where(used => !used.IsOptional))
        {
            string title = $"{used.Kind.Kind} {used.Name}";
            if (source.Find(used.Kind, pod.Namespace, used.Name) is not { } found) return title;
            if (used.Key.Length > 0 && !References.KeysOf(found).Contains(used.Key)) return $"the key {used.Key} of {title}";
        }
        return null;
    }
}
