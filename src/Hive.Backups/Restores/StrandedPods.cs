using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Timeline;
using Hive.Transfer;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Takes the pods of restored claims off the node that has lost them, and waits for their successors.</summary>
internal sealed class StrandedPods(KubernetesClient client, string node, IReporter reporter, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    private readonly VolumeObjects _objects = new(client, cancellation);

    public static bool IsBare(Pod pod) => ClaimUsers.ControllerOf(pod) is null && !HasEnded(pod);

    /// <summary>Deletes the claim's pods on the node, and creates those without a controller again.</summary>
    /// <param name="nodeAnswers">False if no drone will report the end of a pod.</param>
    public async Task ReplaceAsync(IReadOnlyList<ClaimName> claims, bool nodeAnswers)
    {
        Pod[] all = await _objects.ListAsync<Pod>(claims[0].Namespace);
        foreach (Pod pod in all.Where(pod => pod.Spec.NodeName == node && !HasEnded(pod) && ClaimName.AllOf(pod).Any(claims.Contains)))
        {
            reporter.Say($"{pod.Namespace}/{pod.Name}: replacing this pod");
            await _objects.DeleteAsync(pod, atOnce: !nodeAnswers);
            if (!IsBare(pod)) continue;
            TimeSpan grace = TimeSpan.FromSeconds(Math.Clamp(pod.Spec.TerminationGracePeriodSeconds ?? 0, 0, int.MaxValue));
            await _objects.UntilAsync(
                async () => (await _objects.FindAsync<Pod>(pod.Namespace, pod.Name))?.Metadata.Uid != pod.Metadata.Uid,
                VolumeObjects.Patience + grace, $"the pod {pod.Name} does not end; check its finalizers");
            await CreateAgainAsync(pod);
        }
    }

    /// <summary>Does nothing if a pod has the name.</summary>
    public async Task CreateAgainAsync(Pod former)
    {
        if (await _objects.FindAsync<Pod>(former.Namespace, former.Name) is not null) return;
        Pod next = VolumeObjects.Read<Pod>(ObjectContent.ToCreate(HiveJson.ToNode(former)));
        await _objects.CreateAsync(next with
        {
            Metadata = next.Metadata with { OwnerReferences = former.Metadata.OwnerReferences },
            Spec = next.Spec with { NodeName = "", EphemeralContainers = [] },
        });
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

    private static bool HasEnded(Pod pod) => pod.Status.Phase is PodPhase.Succeeded or PodPhase.Failed;

    private static bool IsReady(Pod pod) => pod.Status.Conditions.Find(PodConditionType.Ready)?.Status == ConditionStatus.True;

    private async Task<List<ClaimName>> FindUnreadyAsync(IReadOnlyList<ClaimName> claims)
    {
        List<ClaimName> unready = [];
        foreach (IGrouping<string, ClaimName> space in claims.GroupBy(claim => claim.Namespace))
        {
            ILookup<ClaimName, Pod> users = (await _objects.ListAsync<Pod>(space.Key))
                .Where(pod => !HasEnded(pod) && pod.Metadata.DeletionTimestamp is null)
                .SelectMany(ClaimName.AllOf, (pod, claim) => (Pod: pod, Claim: claim)).ToLookup(use => use.Claim, use => use.Pod);
            unready.AddRange(space.Where(claim => !users.Contains(claim) || !users[claim].All(IsReady)));
        }
        return unready;
    }
}
