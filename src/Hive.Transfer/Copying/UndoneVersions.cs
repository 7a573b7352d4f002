using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Transfer.Copying;

/// <summary>
/// Stops the pods of the versions that a rollback has undone. A rolling update keeps them until the
/// restored version is ready, so they could migrate the restored files again.
/// </summary>
internal sealed class UndoneVersions(KubernetesClient client, SavedObject workload, IReporter reporter, CancellationToken cancellation)
{
    private const string RevisionAnnotation = "deployment.kubernetes.io/revision", RevisionLabel = "controller-revision-hash";

    private readonly VolumeObjects _objects = new(client, cancellation);

    /// <summary>Does nothing for an object that has no versions.</summary>
    public Task StopAsync() => workload.Type switch
    {
        "Deployment.apps" => StopReplicaSetsAsync(),
        "StatefulSet.apps" => StopOutdatedPodsAsync<StatefulSet>(),
        "DaemonSet.apps" => StopOutdatedPodsAsync<DaemonSet>(),
        _ => Task.CompletedTask,
    };

    private static long RevisionOf(ReplicaSet set) =>
        long.TryParse(set.Metadata.Annotations.Get(RevisionAnnotation), CultureInfo.InvariantCulture, out long revision) ? revision : 0;

    private async Task StopReplicaSetsAsync()
    {
        string uid = await AwaitControllerAsync<Deployment>(workload.Name);
        ReplicaSet[] undone = [.. (await ListOwnedAsync<ReplicaSet>([uid])).OrderBy(RevisionOf).SkipLast(1)];
        foreach (ReplicaSet set in undone.Where(set => set.Spec.Replicas > 0))
        {
            string path = VolumeObjects.PathOf<ReplicaSet>(set.Namespace, set.Name);
            var patch = new JsonObject { ["spec"] = new JsonObject { ["replicas"] = 0 } };
            VolumeObjects.Demand(await client.PatchAsync(path, patch, "application/merge-patch+json", cancellation));
            await AwaitControllerAsync<ReplicaSet>(set.Name);
        }
        await StopAsync(await ListOwnedAsync<Pod>([.. undone.Select(set => set.Metadata.Uid)]));
    }

    private async Task StopOutdatedPodsAsync<T>() where T : HiveObject
    {
        string uid = await AwaitControllerAsync<T>(workload.Name);
        ControllerRevision? restored = (await ListOwnedAsync<ControllerRevision>([uid])).MaxBy(revision => revision.Revision);
        if (restored is null) return;

        // The label has the revision's name in a StatefulSet, and the end of that name in a DaemonSet.
        bool IsOutdated(Pod pod) => !restored.Name.EndsWith(pod.Metadata.Labels.Get(RevisionLabel) ?? "", StringComparison.Ordinal);
        await StopAsync([.. (await ListOwnedAsync<Pod>([uid])).Where(IsOutdated)]);
    }

    private Task StopAsync(Pod[] pods) => new MovingPods(client, reporter, cancellation).DeleteAsync(pods);

    /// <summary>Waits until the controller has seen the object's last change. Returns the object's uid.</summary>
    private async Task<string> AwaitControllerAsync<T>(string name) where T : HiveObject
    {
        string uid = "";
        async Task<bool> IsObservedAsync()
        {
            ApiAnswer answer = await client.GetAsync(VolumeObjects.PathOf<T>(workload.Namespace, name), cancellation);
            if (answer.Code == 404) return true;
            JsonObject present = VolumeObjects.Demand(answer);
            uid = $"{present["metadata"]?["uid"]}";
            return (long?)present["status"]?["observedGeneration"] >= (long?)present["metadata"]?["generation"];
        }

        await _objects.UntilAsync(IsObservedAsync, VolumeObjects.Patience, $"the controllers have not taken up {workload.Title}");
        return uid;
    }

    private async Task<T[]> ListOwnedAsync<T>(string[] owners) where T : HiveObject, new()
    {
        T[] all = await _objects.ListAsync<T>(workload.Namespace);
        return [.. all.Where(one => one.Metadata.OwnerReferences.Any(owner => owners.Contains(owner.Uid)))];
    }
}
