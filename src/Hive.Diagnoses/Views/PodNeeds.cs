namespace Hive.Diagnoses;

/// <summary>Tells a rehearsal, which runs no containers, whether a pod could start.</summary>
public static class PodNeeds
{
    /// <summary>Names the first ConfigMap, Secret or key that the pod needs and that does not exist. Null if there is none.</summary>
    public static string? Lack(IObjectSource source, Pod pod)
    {
        var known = new Dictionary<(KindDefinition, string), HiveObject?>();
        foreach (Reference used in References.Of(pod.Spec).Where(used => !used.IsOptional))
        {
            string title = $"{used.Kind.Kind} {used.Name}";
            if (!known.TryGetValue((used.Kind, used.Name), out HiveObject? found))
            {
                known[(used.Kind, used.Name)] = found = source.Find(used.Kind, pod.Namespace, used.Name);
            }
            if (found is null) return title;
            if (used.Key.Length > 0 && !References.HasKey(found, used.Key)) return $"the key {used.Key} of {title}";
        }
        return null;
    }
}
