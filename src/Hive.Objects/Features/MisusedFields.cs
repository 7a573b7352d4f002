namespace Hive.Objects;

/// <summary>
/// Earlier releases dropped the fields of <see cref="KubeletFeatures.FormerlyDropped"/> unchecked. So a
/// manifest that misuses one is still accepted, and only the faulty container or volume loses its fields.
/// </summary>
internal static class MisusedFields
{
    /// <summary>Finds the faults for which a write loses fields. Validation judges all others.</summary>
    public static IReadOnlyList<StatusCause> FaultsOf(object item, object? current, ApiFeature feature)
    {
        IReadOnlyList<StatusCause> faults = KubeletFieldValidation.FaultsOf(item, feature);
        if (faults.Count == 0 || current is null) return faults;
        bool wasFaulty = KubeletFieldValidation.FaultsOf(current, feature).Count > 0;
        IEnumerable<string> faulty = PartsWith(feature, item).Where(part => HasFault(faults, part.Path)).Select(part => part.Name);
        // A typo must not remove a field that works.
        bool breaksStoredPart = PartsWith(feature, current).Any(part => faulty.Contains(part.Name));
        return wasFaulty || breaksStoredPart ? [] : faults;
    }

    /// <summary>The part of the pod that has a field: <c>volumes[1]</c> for <c>spec.volumes[1].image</c>.</summary>
    public static string PartOf(string field) => field.Split('.') is [.., var part, _] ? part : "";

    /// <summary>True if a fault lies in this part of the pod, such as <c>containers[1]</c>.</summary>
    public static bool HasFault(IReadOnlyList<StatusCause> faults, string part) =>
        faults.Any(fault => fault.Field.Split('.').Contains(part));

    /// <summary>Removes a feature's fields from the chosen parts of a pod.</summary>
    public static PodSpec Without(PodSpec spec, ApiFeature feature, Func<string, bool> isChosen)
    {
        if (feature == KubeletFeatures.ImageVolume) return WithoutImages(spec, isChosen);
        if (feature == KubeletFeatures.RestartRules) return WithoutRestartRules(spec, isChosen);
        return feature == KubeletFeatures.HostnameOverride ? spec with { HostnameOverride = null } : spec;
    }

    private static IEnumerable<(string Path, string Name)> PartsWith(ApiFeature feature, object item)
    {
        if (item is not HiveObject whole || PodSpecs.Of(whole) is not { } spec) return [];
        if (feature == KubeletFeatures.HostnameOverride) return spec.HostnameOverride is null ? [] : [("spec", "")];
        if (feature == KubeletFeatures.ImageVolume)
        {
            return spec.Volumes.At("volumes").Where(one => one.Item.Image is not null).Select(one => (one.Path, one.Item.Name));
        }
        var main = spec.Containers.At("containers").Where(one => KubeletFeatures.HasOwnRules(one.Item));
        var init = spec.InitContainers.At("initContainers").Where(one => KubeletFeatures.HasOwnInitRules(one.Item));
        return main.Concat(init).Select(one => (one.Path, one.Item.Name));
    }

    private static PodSpec WithoutRestartRules(PodSpec spec, Func<string, bool> isChosen)
    {
        T[] Change<T>(IReadOnlyList<T> containers, string list, Func<T, T> change) =>
            [.. containers.Select((container, index) => isChosen($"{list}[{index}]") ? change(container) : container)];

        static Container Main(Container container) => container with { RestartPolicy = null, RestartPolicyRules = [] };

        static Container Init(Container container) =>
            container.RestartPolicy == RestartPolicy.Always ? container with { RestartPolicyRules = [] } : Main(container);

        return spec with
        {
            Containers = Change(spec.Containers, "containers", Main),
            InitContainers = Change(spec.InitContainers, "initContainers", Init),
            EphemeralContainers = Change(spec.EphemeralContainers, "ephemeralContainers", one => one with { RestartPolicyRules = [] }),
        };
    }

    // A volume without its source would be an emptyDir, so the whole volume goes, with its mounts.
    private static PodSpec WithoutImages(PodSpec spec, Func<string, bool> isChosen)
    {
        Volume[] dropped = [.. spec.Volumes.Where((volume, index) => volume.Image is not null && isChosen($"volumes[{index}]"))];
        bool Stays(VolumeMount mount) => dropped.All(volume => volume.Name != mount.Name);

        spec = spec with { Volumes = [.. spec.Volumes.Where(volume => !dropped.Contains(volume))] };
        return PodContainers.Change(spec, one => one with { VolumeMounts = [.. one.VolumeMounts.Where(Stays)] });
    }
}
