using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Asks CSI drivers to attach a volume to the nodes of its pods, and to detach it when a node has
/// unmounted it. A volume for one node is attached to the next only after it has left the last.
/// </summary>
public sealed class AttachmentController : IController
{
    /// <summary>On an attachment whose pods are all fenced. They are dead when their silent node has lost them.</summary>
    private const string FencedAnnotation = "hive.io/fenced";

    /// <summary>As in Kubernetes, a volume without pods leaves a node that has been silent for this long.</summary>
    private const long SilentSeconds = 360;

    public string Name => "attachdetach-controller";

    public Priority Priority => Priority.Workload;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.PersistentVolumes),
        new(Resources.Pods, static (in change, view, wake) =>
        {
            if ((change.Is<Pod>() ?? change.Was<Pod>()) is not { Spec.NodeName.Length: > 0 } pod) return;
            foreach (string name in PodClaims.Of(pod))
            {
                Wake(wake, view.Find<PersistentVolumeClaim>(pod.Namespace, name)?.Value.Spec.VolumeName);
            }
        }),
        new(Resources.PersistentVolumeClaims, static (in change, _, wake) =>
            Wake(wake, (change.Is<PersistentVolumeClaim>() ?? change.Was<PersistentVolumeClaim>())?.Spec.VolumeName)),
        new(Resources.VolumeAttachments, static (in change, _, wake) =>
            Wake(wake, (change.Is<VolumeAttachment>() ?? change.Was<VolumeAttachment>())?.Spec.Source.PersistentVolumeName)),
        new(Resources.CsiDrivers, static (in change, view, wake) =>
        {
            string driver = change.Key.Name;
            foreach (var volume in view.All<PersistentVolume>().Where(one => one.Value.Spec.Csi?.Driver == driver)) wake.Add(volume.Key);
        }),
        new(Resources.Nodes, WakeAttached),
        Watch.ReadOnly(Resources.Sessions),
        Watch.ReadOnly(Resources.Events),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var volume = view.Find<PersistentVolume>(key)?.Value;
        if (volume is not null && (volume.Spec.Csi is null || LocalStorage.Owns(volume))) return Plan.Nothing;
        var plan = new PlanBuilder(view, now, Name);
        Stored<VolumeAttachment>[] present = [.. view.All<VolumeAttachment>().Where(one =>
            one.Value.Spec.Source.PersistentVolumeName == key.Name && one.Key.Name.StartsWith(CsiNames.Prefix, StringComparison.Ordinal))];
        ILookup<string, Stored<Pod>> users = (volume is null ? [] : UsersOf(view, volume)).ToLookup(pod => pod.Value.Spec.NodeName);
        foreach (var attachment in present.Where(one => !one.IsTerminating))
        {
            string node = attachment.Value.Spec.NodeName;
            if (users.Contains(node)) plan.Replace(attachment, Marked(attachment.Value, users[node]));
            else if (volume is null || MayDetach(view, plan, attachment.Value, volume.Spec.Csi!)) plan.Delete(attachment);
        }
        List<string> holders = [.. present.Select(one => one.Value.Spec.NodeName)];
        foreach (var pods in users.Where(pods => !holders.Contains(pods.Key) && !plan.IsFull))
        {
            if (holders.Count == 0 || IsForSeveralNodes(volume!)) Attach(plan, volume!, pods, holders);
            else if (holders.Find(users.Contains) is { } other)
            {
                plan.TellOnce(pods.First(), EventWriting.Warning, "FailedAttachVolume",
                    $"Multi-Attach error for volume \"{key.Name}\": a pod on {other} uses it, and it can be attached to one node only");
            }
        }
        return plan.Build();
    }

    private static void Wake(IWakeList wake, string? volume)
    {
        if (volume is { Length: > 0 }) wake.Add(new ObjectKey(Resources.PersistentVolumes, "", volume));
    }

    private static void WakeAttached(in Change change, IView view, IWakeList wake)
    {
        string node = change.Key.Name;
        foreach (var attachment in view.All<VolumeAttachment>().Where(one => one.Value.Spec.NodeName == node))
        {
            Wake(wake, attachment.Value.Spec.Source.PersistentVolumeName);
        }
    }

    /// <summary>The pods that need the volume attached, the oldest first.</summary>
    private static IEnumerable<Stored<Pod>> UsersOf(IView view, PersistentVolume volume) =>
        view.Find<CSIDriver>("", volume.Spec.Csi!.Driver) is not { Value.Spec.AttachRequired: false }
        && volume.Spec.ClaimRef is { } held && view.Find<PersistentVolumeClaim>(held.Namespace, held.Name) is { } claim
        && claim.Uid == held.Uid && claim.Value.Spec.VolumeName == volume.Name
            ? UsedClaims.Users(view, claim.Key).Where(pod => pod.Value.Spec.NodeName.Length > 0 && !PodStatuses.HasEnded(pod.Value))
                .OrderBy(pod => pod.CreatedAt).ThenBy(pod => pod.Key)
            : [];

    private static bool IsForSeveralNodes(PersistentVolume volume) =>
        volume.Spec.AccessModes.Any(mode => mode is "ReadWriteMany" or "ReadOnlyMany");

    private static void Attach(PlanBuilder plan, PersistentVolume volume, IGrouping<string, Stored<Pod>> pods, List<string> holders)
    {
        var (driver, handle) = (volume.Spec.Csi!.Driver, volume.Spec.Csi.VolumeHandle);
        var attachment = new VolumeAttachment
        {
            Metadata = new ObjectMeta { Name = CsiNames.Attachment(driver, handle, pods.Key) },
            Spec = new VolumeAttachmentSpec
            {
                Attacher = driver,
                NodeName = pods.Key,
                Source = new VolumeAttachmentSource { PersistentVolumeName = volume.Name },
            },
        };
        holders.Add(pods.Key);
        if (plan.Try(() => plan.Create(Marked(attachment, pods))) is { } refusal)
        {
            plan.Report(refusal, pods.First(), "FailedAttachVolume", refusal.Message);
        }
    }

    private static VolumeAttachment Marked(VolumeAttachment attachment, IEnumerable<Stored<Pod>> pods)
    {
        var notes = attachment.Metadata.Annotations;
        notes = pods.All(pod => Fencing.IsFenced(pod.Value)) ? notes.With(FencedAnnotation, "true") : notes.Without(FencedAnnotation);
        return attachment with { Metadata = attachment.Metadata with { Annotations = notes } };
    }

    /// <summary>
    /// A drone lists a volume before it looks for the attachment, so the decision holds only while the list
    /// is unchanged.
    /// </summary>
    private static bool MayDetach(IView view, PlanBuilder plan, VolumeAttachment attachment, CSIPersistentVolumeSource source)
    {
        var key = new ObjectKey(Resources.Nodes, "", attachment.Spec.NodeName);
        plan.Pin(key);
        if (view.Find<Node>(key) is not { } node
            || !node.Value.Status.VolumesInUse.Contains(CsiNames.InUse(source.Driver, source.VolumeHandle)))
        {
            return true;
        }
        if (node.Value.Spec.Taints.Any(taint => taint.Key == NodeTaints.OutOfService)) return true;
        bool isFenced = attachment.Metadata.Annotations.ContainsKey(FencedAnnotation);
        if (isFenced && NodeFence.HasKilled(view, plan, node)) return true;
        return node.Value.Status.Conditions.Find(NodeConditionType.Ready) is { Status: ConditionStatus.Unknown } ready
            && ready.LastTransitionTime is { } since && plan.Timers.HasWaited(node, since, SilentSeconds);
    }
}
