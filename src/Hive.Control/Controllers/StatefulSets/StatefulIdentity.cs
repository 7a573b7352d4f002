using System.Globalization;
using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>The permanent names of a StatefulSet's pods and claims.</summary>
internal static class StatefulIdentity
{
    public const string PodNameLabel = "statefulset.kubernetes.io/pod-name";
    private const string IndexLabel = "apps.kubernetes.io/pod-index";

    public static string PodName(StatefulSet set, int ordinal) => string.Create(CultureInfo.InvariantCulture, $"{set.Name}-{ordinal}");

    /// <summary>The ordinal in a pod's name. -1 if the pod's name does not match the set.</summary>
    public static int OrdinalOf(StatefulSet set, string pod)
    {
        if (pod.Length <= set.Name.Length + 1 || !pod.StartsWith(set.Name, StringComparison.Ordinal) || pod[set.Name.Length] != '-')
        {
            return -1;
        }
        return int.TryParse(pod.AsSpan(set.Name.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out int ordinal)
            && PodName(set, ordinal) == pod ? ordinal : -1;
    }

    /// <summary>The templates of claims. Of several with one name, the last counts.</summary>
    public static IEnumerable<PersistentVolumeClaim> ClaimTemplates(StatefulSet set) =>
        set.Spec.VolumeClaimTemplates.GroupBy(template => template.Metadata.Name, StringComparer.Ordinal).Select(same => same.Last());

    /// <summary>The template for the pod with this ordinal: its names, and its claims as volumes.</summary>
    public static PodTemplateSpec TemplateFor(StatefulSet set, PodTemplateSpec template, int ordinal, string revision)
    {
        string name = PodName(set, ordinal);
        var claims = ClaimTemplates(set).Select(claim => new Volume
        {
            Name = claim.Metadata.Name,
            PersistentVolumeClaim = new PersistentVolumeClaimVolumeSource { ClaimName = ClaimName(claim, name) },
        }).ToArray();
        var others = template.Spec.Volumes.Where(volume => claims.All(claim => claim.Name != volume.Name));
        var labels = template.Metadata.Labels
            .With(PodNameLabel, name).With(IndexLabel, ordinal.ToString(CultureInfo.InvariantCulture))
            .With(TemplateRevisions.HashLabel, revision);
        return template with
        {
            Metadata = template.Metadata with { Labels = labels },
            Spec = template.Spec with { Hostname = name, Subdomain = set.Spec.ServiceName, Volumes = [.. claims, .. others] },
        };
    }

    public static string ClaimName(PersistentVolumeClaim template, string pod) => $"{template.Metadata.Name}-{pod}";
}
