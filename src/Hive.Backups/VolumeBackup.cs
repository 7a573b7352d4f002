using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;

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

    /// <summary>The pods whose volumes are copied although their first hook has failed, each with that failure.</summary>
    private readonly List<(Pod Pod, string Problem)> _unprepared = [];

    private readonly NamespaceTurns _turns = new(() => new BackupOrder(live().Snapshot));

    /// <summary>The decision on each claim, by its UID.</summary>
    private readonly Dictionary<string, (PersistentVolumeClaim Claim, BackupChoice Choice)> _choices = [];

    private readonly List<ClaimEntry> _unclaimed = [];

    public ClaimAccount Account => new(_choices.Values.Select(one => one.Choice.Entry).Concat(_unclaimed));

    public List<VolumeCopy> Copies { get; } = [];

    /// <summary>The claims that need an earlier copy, because theirs has failed or they still wait for their data.</summary>
    public List<PersistentVolumeClaim> Missing => [.. _choices.Values.Where(one => one.Choice.KeepsEarlierCopy).Select(one => one.Claim)];

    public List<string> Problems { get; } = [];

    /// <summary>The failures of hooks that leave the backup complete.</summary>
    public List<string> Remarks { get; } = [];

    /// <param name="tags">The tags of the backup's parts.</param>
    public async Task RunAsync(SavedState state, string[] tags, CancellationToken cancellation)
    {
        List<ClaimFacts[]> groups = Choose(state);
        List<PersistentVolumeClaim> all = [.. groups.SelectMany(group => group).Select(facts => facts.Claim)];
        void Tell(PersistentVolumeClaim claim, string detail)
        {
            int number = 1 + all.FindIndex(one => ReferenceEquals(one, claim));
            tell($"volume {number} of {all.Count}, {claim.Namespace}/{claim.Name}{detail}");
        }
        try
        {
            int done = 0;
            foreach (ClaimFacts[] group in groups)
            {
                Tell(group[0].Claim, "");
                await CopyAsync(group, new GroupCopy(repository, client, tags, Tell), cancellation);
                done += group.Length;
                await ReleaseAsync(pod => !all.Skip(done).Any(later => Uses(pod, later)), cancellation);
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

    private List<ClaimFacts[]> Choose(SavedState state)
    {
        List<ClaimFacts> chosen = [];
        ClaimFacts[] claims = ClaimFacts.Of(state);
        foreach (ClaimFacts facts in claims)
        {
            BackupChoice? choice = BackupChoice.ByObjects(facts);
            Note(facts.Claim, choice ?? BackupChoice.Failed(facts.Claim, "the backup has ended before its turn"));
            if (choice is null) chosen.Add(facts);
        }
        _unclaimed.AddRange(BackupChoice.Unclaimed(claims, state.All<PersistentVolume>()));
        // The volumes of one pod follow each other, so that the time between its hooks is short.
        Pod[] hooked = [.. chosen.Select(one => one.Claim.Namespace).Distinct().SelectMany(state.All<Pod>).Where(BackupHooks.AppliesTo)];
        IEnumerable<ClaimFacts[]> groups = chosen.GroupBy(one => one.Claim.Namespace)
            .SelectMany(space => ClaimGroups.Of([.. space], state.All<Pod>(space.Key)));
        return [.. groups.OrderBy(group => Array.FindIndex(hooked, pod => group.Any(one => Uses(pod, one.Claim))))];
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
        if (BackupHook.Of(pod, hook) is not { } command) return null;
        string name = $"{command.Annotation} of pod {pod.Namespace}/{pod.Name}";
        tell($"running {name}; {ShellCommand.Cite($"hive backup cancel {pod.Namespace}")} ends the wait");
        string? problem = hook == BackupHooks.Before
            ? await _turns.RunAsync(pod.Namespace, Run, Withdrawal, cancellation)
            : await _turns.FinishAsync(pod.Namespace, Run, cancellation);
        if (problem is not null && command.MayFail) Remarks.Add($"{name} has failed, which its on-error allows: {problem}");
        if (problem is null || command.MayFail) return null;

        // A copy without its hook is better than none in every backup. The backup still counts as incomplete.
        bool copiesAnyway = hook == BackupHooks.Before && command.IsOfVelero && _turns.EndOf(pod.Namespace) is null;
        if (!copiesAnyway) return $"{name} has failed: {problem}";
        _unprepared.Add((pod, $"{name} has failed, so its volumes were copied as they are: {problem}"));
        return null;

        Task<string?> Run(CancellationToken token) => BackupHooks.RunAsync(client, pod, command, token);
        string? Withdrawal() =>
            live().Find<Pod>(pod.Namespace, pod.Name)?.Metadata.Annotations.ContainsKey(command.Annotation) == true
                ? null
                : "it was removed";
    }

    private void Note(PersistentVolumeClaim claim, BackupChoice choice) => _choices[claim.Metadata.Uid] = (claim, choice);

    private void NoteFailure(PersistentVolumeClaim claim, string problem)
    {
        bool isDeleted = live().Find<PersistentVolumeClaim>(claim.Namespace, claim.Name) is null;
        Note(claim, isDeleted ? new(ClaimEntry.LeftOut(claim, "it was deleted during the backup")) : BackupChoice.Failed(claim, problem));
    }

    private async Task CopyAsync(ClaimFacts[] group, GroupCopy copy, CancellationToken cancellation)
    {
        List<ClaimFacts> prepared = [];
        foreach (ClaimFacts facts in group)
        {
            string? problem = await PrepareAsync(facts.Claim, cancellation);
            if (problem is null) prepared.Add(WithPresentVolume(facts));
            else NoteFailure(facts.Claim, problem);
        }
        async Task<string?> RunCopyAsync(CancellationToken token)
        {
            await copy.RunAsync(prepared, token);
            token.ThrowIfCancellationRequested();
            return null;
        }
        string? end = await _turns.RunAsync(group[0].Claim.Namespace, RunCopyAsync, null, cancellation);
        foreach (PersistentVolumeClaim claim in prepared.Select(facts => facts.Claim))
        {
            if (!copy.Results.TryGetValue(claim.Name, out var result)) NoteFailure(claim, end ?? copy.Failures[claim.Name]);
            else Note(claim, WithFailedHook(claim, result.Choice));
            if (result.Copy is not null) Copies.Add(result.Copy);
        }
    }

    /// <summary>Marks a copy after a failed hook as a problem, so that it never makes a sound copy expire.</summary>
    private BackupChoice WithFailedHook(PersistentVolumeClaim claim, BackupChoice choice)
    {
        string? problem = _unprepared.Find(one => Uses(one.Pod, claim)).Problem;
        if (problem is null || choice.Entry.Outcome == ClaimOutcome.LeftOut) return choice;
        string reason = choice.Entry.Reason.Length == 0 ? problem : $"{problem}; {choice.Entry.Reason}";
        return choice with { Entry = choice.Entry with { Reason = reason, IsProblem = true } };
    }

    /// <summary>The volume may have moved since the backup began.</summary>
    private ClaimFacts WithPresentVolume(ClaimFacts facts)
    {
        PersistentVolume volume = facts.LocalVolume!;
        PersistentVolume? now = live().Find<PersistentVolume>("", volume.Name);
        return now?.Metadata.Uid == volume.Metadata.Uid ? facts with { Volume = now } : facts;
    }
}
