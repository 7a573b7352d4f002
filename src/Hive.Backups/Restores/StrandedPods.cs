using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Timeline;
using Hive.Transfer;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Takes the pods of restored claims off the node that has lost them, and waits for their successors.</summary>
internal sealed class StrandedPods(KubernetesClient client, string node, IReporter reporter, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly VolumeObjects _objects = new(client, cancellation);
    private readonly StoppedPodList _stopped = new(client, reporter, cancellation);

    public static bool IsBare(Pod pod) => OwnerFacts.ControllerOf(pod) is null && !PodStatuses.HasEnded(pod);

    /// <summary>Deletes the volumes' pods on the node, and creates those without a controller again.</summary>
    /// <param name="nodeAnswers">False if no drone will report the end of a pod.</param>
    public async Task ReplaceAsync(IReadOnlyList<LostVolume> volumes, bool nodeAnswers)
    {
        ClaimName[] claims = [.. volumes.Select(lost => lost.Name)];
        PersistentVolume volume = await _objects.GetAsync<PersistentVolume>("", volumes[0].Volume.Name);
        Pod[] all = await _objects.ListAsync<Pod>(claims[0].Namespace);
        Pod[] stranded = [.. all.Where(pod => pod.Spec.NodeName == node && ClaimName.AllOf(pod).Any(claims.Contains))];
        Pod[] running = [.. stranded.Where(pod => !PodStatuses.HasEnded(pod))];

        // An interrupted command may have deleted a pod, and not created its successor.
        foreach (JsonObject then in await _stopped.ReadAsync(volume, claims[0].Namespace))
        {
            Pod former = VolumeObjects.Read<Pod>(then);
            if (running.Any(pod => pod.Name == former.Name)) continue;
            if (stranded.Any(pod => pod.Name == former.Name && pod.Metadata.DeletionTimestamp is not null)) await AwaitEndAsync(former);
            await CreateAgainAsync(former);
        }
        volume = await _stopped.NoteAsync(volume, running);
        foreach (Pod pod in running) await ReplaceAsync(pod, nodeAnswers);
        await _stopped.ForgetAsync(volume);
    }

    /// <summary>Does nothing if a pod has the name.</summary>
    public async Task CreateAgainAsync(Pod former)
    {
        if (await _objects.FindAsync<Pod>(former.Namespace, former.Name) is not null) return;
        await _objects.CreateAsync(SuccessorOf(former));
    }

    /// <summary>Waits until each claim has a pod, and all its pods are ready.</summary>
    /// <exception cref="BackupException">The time is up.</exception>
    public async Task AwaitReadyAsync(IReadOnlyList<ClaimName> claims, TimeSpan patience)
    {
        long start = TimeProvider.System.GetTimestamp();
        string? told = null;
        while (await FindUnreadyAsync(claims) is [var first, ..] unready)
        {
            string names = BackupStatus.Summary([.. unready.Select(claim => $"{claim}")]);
            if (TimeProvider.System.GetElapsedTime(start) > patience)
            {
                throw new BackupException($"these claims are restored, but their pods are not ready: {names}. "
                    + $"{ShellCommand.Cite($"hive why -n {first.Namespace}")} says why");
            }
            if (names != told) reporter.Say($"Waiting for the pods of {names}");
            told = names;
            await Task.Delay(Pause, TimeProvider.System, cancellation);
        }
    }

    private static Pod SuccessorOf(Pod former)
    {
        Pod next = VolumeObjects.Read<Pod>(ObjectContent.ToCreate(HiveJson.ToNode(former)));
        return next with
        {
            Metadata = next.Metadata with { OwnerReferences = former.Metadata.OwnerReferences },
            Spec = next.Spec with { NodeName = "", EphemeralContainers = [] },
        };
    }

    private async Task ReplaceAsync(Pod pod, bool nodeAnswers)
    {
        if (IsBare(pod)) await CheckSuccessorAsync(pod);
        reporter.Say($"{pod.Namespace}/{pod.Name}: replacing this pod");
        await _objects.DeleteAsync(pod, atOnce: !nodeAnswers);
        if (!IsBare(pod)) return;
        await AwaitEndAsync(pod);
        await CreateAgainAsync(pod);
    }

    private Task AwaitEndAsync(Pod pod)
    {
        TimeSpan grace = TimeSpan.FromSeconds(Math.Clamp(pod.Spec.TerminationGracePeriodSeconds ?? 0, 0, int.MaxValue));
        return _objects.UntilAsync(
            async () => (await _objects.FindAsync<Pod>(pod.Namespace, pod.Name))?.Metadata.Uid != pod.Metadata.Uid,
            VolumeObjects.Patience + grace, $"the pod {pod.Name} does not end; check its finalizers");
    }

    /// <summary>No other object has the spec of a pod without a controller. So it stays if its successor would be refused.</summary>
    private async Task CheckSuccessorAsync(Pod pod)
    {
        string trial = VolumeObjects.PathOf<Pod>(pod.Namespace) + "?dryRun=All";
        ApiAnswer answer = await client.CreateAsync(trial, HiveJson.ToNode(SuccessorOf(pod)), cancellation);
        bool endsWithDeletion = answer.Code == 409 || answer.Message.Contains(MessageParts.ExceededQuota, StringComparison.Ordinal);
        if (answer.Ok || endsWithDeletion) return;
        throw new BackupException($"its volume is loaded, but the pod {pod.Name} could not be created again: {answer.Message}");
    }

    private async Task<List<ClaimName>> FindUnreadyAsync(IReadOnlyList<ClaimName> claims)
    {
        List<ClaimName> unready = [];
        foreach (IGrouping<string, ClaimName> space in claims.GroupBy(claim => claim.Namespace))
        {
            ILookup<ClaimName, Pod> users = (await _objects.ListAsync<Pod>(space.Key))
                .Where(pod => !PodStatuses.HasEnded(pod) && pod.Metadata.DeletionTimestamp is null)
                .SelectMany(ClaimName.AllOf, (pod, claim) => (Pod: pod, Claim: claim)).ToLookup(use => use.Claim, use => use.Pod);
            unready.AddRange(space.Where(claim => !users.Contains(claim) || !users[claim].All(PodStatuses.IsReady)));
        }
        return unready;
    }
}
