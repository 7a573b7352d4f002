using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Lists in a node's <c>status.volumesAttached</c> what CSI drivers have attached to it. As in
/// Kubernetes, a volume leaves the list when its detachment begins.
/// </summary>
public sealed class AttachedVolumesController : IController
{
    public string Name => "attached-volumes-controller";

    public Priority Priority => Priority.Housekeeping;

    public IReadOnlyList<Watch> Watches =>
    [
        new(Resources.Nodes, static (in change, _, wake) =>
        {
            if (change.Is<Node>() is not { } node) return;
            if (change.Was<Node>()?.Status.VolumesAttached.SequenceEqual(node.Status.VolumesAttached) != true) wake.Add(change.Key);
        }),
        new(Resources.VolumeAttachments, static (in change, _, wake) =>
        {
            if ((change.Is<VolumeAttachment>() ?? change.Was<VolumeAttachment>()) is { } attachment) Wake(wake, attachment);
        }),
        new(Resources.PersistentVolumes, static (in change, view, wake) =>
        {
            string volume = change.Key.Name;
            foreach (var one in view.All<VolumeAttachment>().Where(one => one.Value.Spec.Source.PersistentVolumeName == volume))
            {
                Wake(wake, one.Value);
            }
        }),
        // These only say which pods get an event.
        Watch.ReadOnly(Resources.Pods),
        Watch.ReadOnly(Resources.PersistentVolumeClaims),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        if (view.Find<Node>(key) is not { } node) return Plan.Nothing;
        AttachedVolume[] attached = [.. view.All<VolumeAttachment>()
            .Where(one => one.Value.Spec.NodeName == key.Name && one.Value.Status.Attached && !one.IsTerminating)
            .Select(one => view.Find<PersistentVolume>("", one.Value.Spec.Source.PersistentVolumeName ?? "")?.Value.Spec.Csi)
            .OfType<CSIPersistentVolumeSource>().Select(source => CsiNames.InUse(source.Driver, source.VolumeHandle))
            .Distinct().Order(StringComparer.Ordinal).Select(name => new AttachedVolume { Name = name })];
        if (node.Value.Status.VolumesAttached.SequenceEqual(attached)) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        plan.Replace(node, node.Value with { Status = node.Value.Status with { VolumesAttached = attached } });
        var added = attached.Except(node.Value.Status.VolumesAttached).Select(volume => volume.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var pod in view.PodsOn(key.Name)) TellOfAttached(view, plan, pod, added);
        return plan.Build();
    }

    private static void TellOfAttached(IView view, PlanBuilder plan, Stored<Pod> pod, HashSet<string> added)
    {
        foreach (string claim in PodClaims.Of(pod.Value))
        {
            string name = view.Find<PersistentVolumeClaim>(pod.Key.Namespace, claim)?.Value.Spec.VolumeName ?? "";
            if (view.Find<PersistentVolume>("", name)?.Value.Spec.Csi is not { } source) continue;
            if (!added.Contains(CsiNames.InUse(source.Driver, source.VolumeHandle))) continue;
            plan.Tell(pod, EventWriting.Normal, "SuccessfulAttachVolume", $"AttachVolume.Attach succeeded for volume \"{name}\"");
        }
    }

    private static void Wake(IWakeList wake, VolumeAttachment attachment) =>
        wake.Add(new ObjectKey(Resources.Nodes, "", attachment.Spec.NodeName));
}
