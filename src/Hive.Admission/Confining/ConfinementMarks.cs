using Hive.Objects;

namespace Hive.Admission;

/// <summary>Gives a confined namespace at least the pod security level <c>baseline</c>, and marks its pods for their drones.</summary>
public sealed class ConfinementMarks : IAdmissionRule
{
    private const string Enforce = "pod-security.kubernetes.io/enforce";

    public Status? Admit(AdmissionCall call)
    {
        if (call.New is Namespace space && call.Subresource.Length == 0) return Mark(call, space);
        if (call.New is not Pod pod || Confinement.IsConfined(pod) || !MayGetContainers(call, pod)) return null;
        if (!Confinement.IsConfined(call.Cluster.Find<Namespace>("", pod.Namespace))) return null;
        call.New = pod with { Metadata = pod.Metadata with { Annotations = pod.Metadata.Annotations.With(Confinement.Key, "true") } };
        return null;
    }

    /// <summary>An older pod stays unmarked through other changes, so that it can be found and restarted.</summary>
    private static bool MayGetContainers(AdmissionCall call, Pod pod) =>
        call.Old is not Pod old || Confinement.IsConfined(old) || !PodSecurity.Images(old.Spec).SequenceEqual(PodSecurity.Images(pod.Spec));

    private static Status? Mark(AdmissionCall call, Namespace space)
    {
        (StringMap labels, StringMap notes) = (space.Metadata.Labels, space.Metadata.Annotations);
        if (labels.Get(Confinement.Key) is { } value and not ("true" or "false"))
        {
            return AdmissionErrors.Invalid(
                call, $"metadata.labels[{Confinement.Key}]", $"Invalid value: \"{value}\": must be true or false");
        }
        if (!Confinement.IsConfined(space)) return null;
        if (labels.Get(Enforce) is null or "privileged")
        {
            if (labels.ContainsKey(Enforce)) call.Warnings.Add("a confined namespace has the pod security level baseline, not privileged");
            labels = labels.With(Enforce, "baseline");
        }
        string? since = Confinement.IsConfined(call.Old as Namespace) ? call.Old!.Metadata.Annotations.Get(Confinement.Since) : null;
        notes = notes.With(Confinement.Since, since ?? $"{call.Now}");
        call.New = space with { Metadata = space.Metadata with { Labels = labels, Annotations = notes } };
        return null;
    }
}
