using System.Globalization;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Volumes;

namespace Hive.Backups;

/// <summary>
/// Copies the volumes of one backup, one after the other, each between the hooks of its pods. The data passes
/// through the queen, so that no drone has the password of a repository that holds the cluster's keys.
/// </summary>
/// <param name="live">Returns the present state.</param>
/// <param name="tell">Receives the present step.</param>
internal sealed class VolumeBackup(BackupRepository repository, KubernetesClient client, Func<SavedState> live, Action<string> tell)
{
    /// <summary>The pods whose first hook has run and whose second has not, by UID, each with the failure of the first.</summary>
    private readonly Dictionary<string, (Pod Pod, string? Problem)> _prepared = [];

    private readonly NamespaceTurns _turns = new(() => new BackupOrder(live().Snapshot));

    /// <summary>The decision on each claim, by its UID.</summary>
    private readonly Dictionary<string, (PersistentVolumeClaim Claim, BackupChoice Choice)> _choices = [];

    private readonly List<ClaimEntry> _unclaimed = [];

    public ClaimAccount Account => new(_choices.Values.Select(one => one.Choice.Entry).Concat(_unclaimed));

    public List<VolumeCopy> Copies { get; } = [];

    /// <summary>The claims that need an earlier copy, because theirs has failed or they still wait for their data.</summary>
    public List<PersistentVolumeClaim> Missing => [.. _choices.Values.Where(one => one.Choice.KeepsEarlierCopy).Select(one => one.Claim)];

    public List<string> Problems { get; } = [];

    /// <param name="tags">The tags of the backup's parts.</param>
    public async Task RunAsync(SavedState state, string[] tags, CancellationToken cancellation)
    {
        List<(PersistentVolumeClaim Claim, PersistentVolume Volume)> all = Choose(state);
        try
        {
            for (int at = 0; at < all.Count; at++)
            {
                (PersistentVolumeClaim claim, PersistentVolume volume) = all[at];
                string step = $"volume {at + 1} of {all.Count}, {claim.Namespace}/{claim.Name}";
                tell(step);
                string? problem = await PrepareAsync(claim, cancellation)
                    ?? await _turns.RunAsync(claim.Namespace, token => CopyAsync(claim, volume, tags, step, token), null, cancellation);
                if (problem is not null) NoteFailure(claim, problem);
                await ReleaseAsync(pod => !all.Skip(at + 1).Any(later => Uses(pod, later.Claim)), cancellation);
            }
            Problems.InsertRange(0, Account.Problems);
        }
        finally
        {
            // A database must not stay locked because the backup was cancelled.
            using var limit = new CancellationTokenSource(BackupLimits.CleanUp);
            await ReleaseAsync(_ => true, limit.Token);
        }
    }

    private static bool Uses(Pod pod, PersistentVolumeClaim claim) =>
        pod.Metadata.Namespace == claim.Namespace && PodClaims.Of(pod).Contains(claim.Name);

    private List<(PersistentVolumeClaim, PersistentVolume)> Choose(SavedState state)
    {
        List<(PersistentVolumeClaim Claim, PersistentVolume Volume)> chosen = [];
        ClaimFacts[] claims = ClaimFacts.Of(state);
        foreach (ClaimFacts facts in claims)
        {
            BackupChoice? choice = BackupChoice.ByObjects(facts);
            Note(facts.Claim, choice ?? BackupChoice.Failed(facts.Claim, "the backup has ended before its turn"));
            if (choice is null) chosen.Add((facts.Claim, facts.LocalVolume!));
        }
        _unclaimed.AddRange(BackupChoice.Unclaimed(claims, state.All<PersistentVolume>()));
        // The volumes of one pod follow each other, so that the time between its hooks is short.
        Pod[] hooked = [.. chosen.Select(one => one.Claim.Namespace).Distinct().SelectMany(state.All<Pod>).Where(BackupHooks.AppliesTo)];
        return [.. chosen.OrderBy(one => Array.FindIndex(hooked, pod => Uses(pod, one.Claim)))];
    }

    /// <summary>Runs the first hook of each pod of the claim, once for all its claims. Returns the failure of one.</summary>
    private async Task<string?> PrepareAsync(PersistentVolumeClaim claim, CancellationToken cancellation)
    {
        if (_turns.EndOf(claim.Namespace) is { } end) return end;
        foreach (Pod pod in live().All<Pod>(claim.Namespace).Where(pod => Uses(pod, claim) && BackupHooks.AppliesTo(pod)).ToArray())
        {
            if (_prepared.TryAdd(pod.Metadata.Uid, (pod, null)))
            {
                _prepared[pod.Metadata.Uid] = (pod, await RunHookAsync(pod, BackupHooks.Before, cancellation));
            }
            if (_prepared[pod.Metadata.Uid].Problem is { } problem) return problem;
        }
        return null;
    }

    private async Task ReleaseAsync(Func<Pod, bool> isDone, CancellationToken cancellation)
    {
        foreach (Pod pod in _prepared.Values.Select(one => one.Pod).Where(isDone).ToArray())
        {
            if (await RunHookAsync(pod, BackupHooks.After, cancellation) is { } problem) Problems.Add(problem);
            _prepared.Remove(pod.Metadata.Uid);
        }
    }

    /// <summary>Returns why the hook has failed, or null.</summary>
    private async Task<string?> RunHookAsync(Pod pod, string hook, CancellationToken cancellation)
    {
        if (!pod.Metadata.Annotations.ContainsKey(hook)) return null;
        string name = $"{hook} of pod {pod.Namespace}/{pod.Name}";
        tell($"running {name}; {ShellCommand.Cite($"hive backup cancel {pod.Namespace}")} ends the wait");
        string? problem = hook == BackupHooks.Before
            ? await _turns.RunAsync(pod.Namespace, Run, Withdrawal, cancellation)
            : await _turns.FinishAsync(pod.Namespace, Run, cancellation);
        return problem is null ? null : $"{name} has failed: {problem}";

        Task<string?> Run(CancellationToken token) => BackupHooks.RunAsync(client, pod, hook, token);
        string? Withdrawal() =>
            live().Find<Pod>(pod.Namespace, pod.Name)?.Metadata.Annotations.ContainsKey(hook) == true ? null : "it was removed";
    }

    private void Note(PersistentVolumeClaim claim, BackupChoice choice) => _choices[claim.Metadata.Uid] = (claim, choice);

    private void NoteFailure(PersistentVolumeClaim claim, string problem)
    {
        bool isDeleted = live().Find<PersistentVolumeClaim>(claim.Namespace, claim.Name) is null;
        Note(claim, isDeleted ? new(ClaimEntry.LeftOut(claim, "it was deleted during the backup")) : BackupChoice.Failed(claim, problem));
    }

    /// <summary>Returns why the copy has failed, or null.</summary>
    private async Task<string?> CopyAsync(
        PersistentVolumeClaim claim, PersistentVolume volume, string[] tags, string step, CancellationToken cancellation)
    {
        DateTime begun = TimeProvider.System.GetUtcNow().UtcDateTime;
        try
        {
            // The volume may have moved since the backup began.
            if (live().Find<PersistentVolume>("", volume.Name) is { } now && now.Metadata.Uid == volume.Metadata.Uid) volume = now;
            NodeFolder folder = NodeFolder.Of(client, volume);
            FolderFacts seen = await folder.DescribeAsync(cancellation);
            BackupChoice choice = BackupChoice.ByFolder(new ClaimFacts(claim, volume, IsScratch: false), seen);
            if (choice.Copies)
            {
                await MarkAsync(volume, cancellation);
                (string part, long bytes) = await repository.WriteVolumeAsync(VolumeCopy.FileOf(claim.Namespace, claim.Name), tags,
                    (to, token) => folder.ReadAsync(from => NodeFolder.CopyAsync(from, to, null, token), token),
                    sent => tell(string.Create(CultureInfo.InvariantCulture, $"{step}: {sent >> 20} MiB")), cancellation);
                Copies.Add(new VolumeCopy(
                    claim.Namespace, claim.Name, folder.Node, part, bytes, begun, volume.Spec.PersistentVolumeReclaimPolicy, seen.IsEmpty));
                if (!seen.IsEmpty) choice = choice with { Entry = ClaimEntry.Copied(claim, bytes) };
            }
            Note(claim, choice);
            return null;
        }
        catch (Exception failure) when (failure is BackupException or VolumeFailure or HttpRequestException)
        {
            return failure.Message;
        }
    }

    private async Task MarkAsync(PersistentVolume volume, CancellationToken cancellation)
    {
        if (LocalStorage.HasData(volume)) return;
        await new VolumeObjects(client, cancellation).AnnotateAsync(volume, (LocalStorage.UsedAnnotation, "true"));
    }
}
