using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Timeline;

namespace Hive.Transfer.Volumes;

/// <summary>
/// Takes the pods of a moving volume off its node. Their successors wait until the move has ended. A
/// pod without a controller is created again from the cluster's history.
/// </summary>
internal sealed class MovingPods(KubernetesClient client, IReporter reporter, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);
    private readonly StoppedPodList _stopped = new(client, reporter, cancellation);

    /// <exception cref="VolumeFailure">A claim with lasting data would be collected with one of this claim's pods.</exception>
    public async Task CheckOwnedClaimsAsync(PersistentVolumeClaim claim)
    {
        PersistentVolumeClaim[] claims = await _objects.ListAsync<PersistentVolumeClaim>(claim.Namespace);
        foreach (Pod pod in await _objects.UsersAsync(claim))
        {
            string?[] scratch =
                [.. pod.Spec.Volumes.Where(one => one.Ephemeral is not null).Select(one => PodClaims.NameOf(pod.Name, one))];
            PersistentVolumeClaim? owned = claims.FirstOrDefault(
                other => other.Metadata.OwnerReferences.Any(owner => owner.Uid == pod.Metadata.Uid) && !scratch.Contains(other.Name));
            if (owned is null) continue;
            throw new VolumeFailure($"the claim {owned.Name} would be deleted with the pod {pod.Name}; remove its owner reference first");
        }
    }

    /// <summary>Returns the volume as it is afterwards.</summary>
    public async Task<PersistentVolume> StopAsync(PersistentVolumeClaim claim, PersistentVolume volume, string node)
    {
        volume = await CreateAgainAsync(claim, volume);
        Pod[] pods = [.. (await _objects.UsersAsync(claim)).Where(pod => pod.Spec.NodeName == node)];
        volume = await _stopped.NoteAsync(volume, pods.Where(pod => pod.Metadata.DeletionTimestamp is null));
        await DeleteAsync(pods);
        return await CreateAgainAsync(claim, volume);
    }

    /// <summary>Returns when the pods have ended.</summary>
    public async Task DeleteAsync(Pod[] pods)
    {
        foreach (Pod pod in pods)
        {
            reporter.Say($"stopping the pod {pod.Name}");
            await _objects.DeleteAsync(pod);
        }
        foreach (Pod pod in pods) await UntilAsync(pod, now => now?.Metadata.Uid != pod.Metadata.Uid || PodStatuses.HasEnded(now));
    }

    /// <summary>Creates the pods that the volume lists as stopped. Returns the volume as it is afterwards.</summary>
    public async Task<PersistentVolume> CreateAgainAsync(PersistentVolumeClaim claim, PersistentVolume volume)
    {
        foreach (JsonObject then in await _stopped.ReadAsync(volume, claim.Namespace)) await CreateAgainAsync(then);
        return await _stopped.ForgetAsync(volume);
    }

    private async Task CreateAgainAsync(JsonObject then)
    {
        Pod former = VolumeObjects.Read<Pod>(then), next = VolumeObjects.Read<Pod>(ObjectContent.ToCreate(then));
        // After an interruption, the pod may not have been deleted yet, or may have been created already.
        await UntilAsync(former, now => now?.Metadata.DeletionTimestamp is null);
        if (await _objects.FindAsync<Pod>(former.Namespace, former.Name) is not null) return;
        await _objects.CreateAsync(next with
        {
            Metadata = next.Metadata with { OwnerReferences = former.Metadata.OwnerReferences },
            Spec = next.Spec with { EphemeralContainers = [] },
        });
    }

    private Task UntilAsync(Pod pod, Func<Pod?, bool> condition) => _objects.UntilAsync(
        async () => condition(await _objects.FindAsync<Pod>(pod.Namespace, pod.Name)),
        VolumeObjects.Patience + TimeSpan.FromSeconds(Math.Clamp(pod.Spec.TerminationGracePeriodSeconds ?? 0, 0, int.MaxValue)),
        $"the pod {pod.Name} does not end; {ShellCommand.Cite($"hive describe pod {pod.Name} -n {pod.Namespace}")} may say why");
}
