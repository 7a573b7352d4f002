using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;

namespace Hive.Transfer.Volumes;

/// <summary>
/// Lists on a volume the pods without a controller that a command is about to delete. After an
/// interruption, the next command reads their specs from the cluster's history.
/// </summary>
internal sealed class StoppedPodList(KubernetesClient client, IReporter reporter, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);

    /// <summary>Returns the volume as it is afterwards.</summary>
    /// <param name="volume">Must have been read before the pods.</param>
    public async Task<PersistentVolume> NoteAsync(PersistentVolume volume, IEnumerable<Pod> pods)
    {
        // The pod's last change may be older than the history.
        string EntryOf(Pod pod) => FormattableString.Invariant($"{pod.Name}@{Math.Max(RevisionOf(pod), RevisionOf(volume))}");

        string[] entries = [.. pods.Where(IsBare).Select(EntryOf)];
        if (entries.Length == 0) return volume;
        return await _objects.AnnotateAsync(volume, (VolumeMove.StoppedPods, string.Join(',', entries)));
    }

    /// <summary>Returns the listed pods as they were before their deletion.</summary>
    public async Task<List<JsonObject>> ReadAsync(PersistentVolume volume, string space)
    {
        List<JsonObject> pods = [];
        foreach (string entry in volume.Metadata.Annotations.Get(VolumeMove.StoppedPods)?.Split(',') ?? [])
        {
            if (entry.Split('@') is not [var name, var revision]) continue;
            ApiAnswer past = await client.Below($"/history/{revision}").GetAsync(VolumeObjects.PathOf<Pod>(space, name), cancellation);
            if (past.Code == 410) reporter.Warn($"the history no longer has the pod {name}; create it again yourself");
            else pods.Add(VolumeObjects.Demand(past));
        }
        return pods;
    }

    /// <summary>Returns the volume as it is afterwards.</summary>
    public async Task<PersistentVolume> ForgetAsync(PersistentVolume volume)
    {
        if (!volume.Metadata.Annotations.ContainsKey(VolumeMove.StoppedPods)) return volume;
        return await _objects.AnnotateAsync(volume, (VolumeMove.StoppedPods, null));
    }

    private static bool IsBare(Pod pod) => OwnerFacts.ControllerOf(pod) is null;

    private static long RevisionOf(HiveObject item) => long.Parse(item.Metadata.ResourceVersion, CultureInfo.InvariantCulture);
}
