using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Objects;

namespace Hive.Drone.Manifests;

/// <summary>A change in the API that makes it show the pods of this node's manifests.</summary>
public abstract record MirrorOrder
{
    /// <summary>Create the mirror of a pod.</summary>
    public sealed record Create(Pod Pod) : MirrorOrder;

    /// <summary>
    /// Delete a mirror at once. Its pod is gone or has changed, or a user deleted the mirror, which
    /// does not stop the pod.
    /// </summary>
    public sealed record Delete(string Namespace, string Name, string Uid) : MirrorOrder;
}

/// <summary>
/// The pods of this node's manifests and their mirrors in the API. Pure. Computes the changes that
/// make the mirrors match the manifests.
/// </summary>
internal sealed class StaticPods
{
    /// <summary>If an order has had no visible effect after this time, it is repeated.</summary>
    private static readonly TimeSpan AskAgain = TimeSpan.FromSeconds(5);
    private readonly SortedDictionary<PodUid, Pod> _mirrors = [];
    private readonly SortedDictionary<string, HostTime> _asked = new(StringComparer.Ordinal);

    /// <summary>Null until the manifests have been read. Nothing is known before that.</summary>
    public ImmutableArray<DesiredPod>? Manifests { get; private set; }

    public void Take(ImmutableArray<DesiredPod> manifests) => Manifests = manifests;

    public void Show(DesiredPod mirror)
    {
        _mirrors[mirror.Uid] = mirror.Pod;
        _asked.Remove(mirror.FullName);
    }

    public void Hide(PodUid mirror)
    {
        if (_mirrors.Remove(mirror, out Pod? gone)) _asked.Remove($"{gone.Namespace}/{gone.Name}");
    }

    /// <summary>Forgets the mirrors, because a complete set of the API's pods follows.</summary>
    public void HideAll() => _mirrors.Clear();

    /// <summary>True if the pod's manifest was deleted.</summary>
    public bool IsOver(PodUid uid) => Manifests is { } manifests && manifests.All(m => m.Uid != uid);

    /// <summary>
    /// The mirror's UID, under which the API accepts the pod's status. Null if there is no mirror.
    /// </summary>
    public PodUid? MirrorOf(DesiredPod pod)
    {
        foreach ((PodUid uid, Pod mirror) in _mirrors)
        {
            if (IsMirror(mirror, pod)) return uid;
        }
        return null;
    }

    /// <summary>
    /// Returns the changes to make now. <paramref name="wake"/> is set to the time of the next
    /// call, at the latest.
    /// </summary>
    public ImmutableArray<MirrorOrder> Plan(HostTime now, ref HostTime? wake)
    {
        if (Manifests is not { } manifests) return [];
        var orders = ImmutableArray.CreateBuilder<MirrorOrder>();
        var shown = new SortedSet<string>(StringComparer.Ordinal);
        foreach ((PodUid uid, Pod mirror) in _mirrors)
        {
            shown.Add($"{mirror.Namespace}/{mirror.Name}");
            if (mirror.Metadata.DeletionTimestamp is null && manifests.Any(m => IsMirror(mirror, m))) continue;
            if (IsDue($"{mirror.Namespace}/{mirror.Name}", now, ref wake))
            {
                orders.Add(new MirrorOrder.Delete(mirror.Namespace, mirror.Name, uid.Value));
            }
        }
        foreach (DesiredPod pod in manifests)
        {
            if (!shown.Contains(pod.FullName) && IsDue(pod.FullName, now, ref wake)) orders.Add(new MirrorOrder.Create(MirrorFor(pod)));
        }
        return orders.ToImmutable();
    }

    private bool IsDue(string name, HostTime now, ref HostTime? wake)
    {
        bool due = !_asked.TryGetValue(name, out HostTime again) || again <= now;
        if (due) _asked[name] = now + AskAgain;
        wake = HostTime.Earlier(wake, _asked[name]);
        return due;
    }

    private static bool IsMirror(Pod mirror, DesiredPod pod) =>
        mirror.Name == pod.Name && mirror.Namespace == pod.Namespace
            && mirror.Metadata.Annotations.Get(MirrorPod.Annotation) == pod.Uid.Value;

    private static Pod MirrorFor(DesiredPod pod) => pod.Pod with
    {
        Metadata = pod.Pod.Metadata with { Uid = "", Annotations = pod.Pod.Metadata.Annotations.With(MirrorPod.Annotation, pod.Uid.Value) },
        Status = new PodStatus(),
    };
}
