using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Backups;

/// <summary>Stores the volumes of one of the <see cref="ClaimGroups"/>, all from the same moment.</summary>
/// <param name="tags">The tags of the backup's parts.</param>
/// <param name="tell">Receives a claim, and the end of the text for its present step.</param>
internal sealed class GroupCopy(
    BackupRepository repository, KubernetesClient client, string[] tags, Action<PersistentVolumeClaim, string> tell)
{
    /// <summary>What has been reached so far, by the claim's name. It stays valid after a cancellation.</summary>
    public Dictionary<string, (BackupChoice Choice, VolumeCopy? Copy)> Results { get; } = [];

    /// <summary>Why a claim has no result, by its name.</summary>
    public Dictionary<string, string> Failures { get; } = [];

    public async Task RunAsync(IEnumerable<ClaimFacts> claims, CancellationToken cancellation)
    {
        List<Source> sources = [];
        foreach (ClaimFacts facts in claims)
        {
            await NoteFailureAsync([facts.Claim], () => LookAsync(facts, sources, cancellation));
        }

        // A volume may have moved since the group was formed.
        foreach (Source[] together in sources.GroupBy(source => source.Folder.Node).Select(group => group.ToArray()))
        {
            await CopyTogetherAsync(together, cancellation);
        }
    }

    private static bool HasChanged(VolumeCopy copy) => copy.Moment?.Change is not null;

    private static ClaimEntry EntryOf(Source source, VolumeCopy copy)
    {
        if (copy.IsEmpty && !HasChanged(copy)) return ClaimEntry.Empty(source.Claim);
        var pause = CopyPause.Of(source.Claim);
        string?[] remarks = [copy.Moment?.ToString() ?? NodeSnapshot.Unknown, pause.Flaw];
        return ClaimEntry.Copied(source.Claim, copy.Bytes) with
        {
            Reason = string.Join("; ", remarks.Where(remark => !string.IsNullOrEmpty(remark))),
            IsProblem = HasChanged(copy) && !pause.IsOff,
        };
    }

    private async Task LookAsync(ClaimFacts facts, List<Source> sources, CancellationToken cancellation)
    {
        PersistentVolume volume = facts.LocalVolume!;
        NodeFolder folder = NodeFolder.Of(client, volume);
        FolderFacts seen = await folder.DescribeAsync(cancellation);
        BackupChoice choice = BackupChoice.ByFolder(facts, seen);
        if (!choice.Copies)
        {
            Results[facts.Claim.Name] = (choice, null);
            return;
        }
        if (!LocalStorage.HasData(volume))
        {
            await new VolumeObjects(client, cancellation).AnnotateAsync(volume, (LocalStorage.UsedAnnotation, "true"));
        }
        sources.Add(new Source(facts.Claim, volume, folder, seen.IsEmpty));
    }

    private async Task CopyTogetherAsync(Source[] sources, CancellationToken cancellation)
    {
        TimeSpan limit = CopyPause.LimitOf(sources.Select(source => source.Claim));
        var request = new SnapshotRequest([.. sources.Select(source => source.Folder.Name)], limit, StagesEverything: false);
        await CopyOnceAsync(sources, request, Keep, cancellation);

        VolumeCopy[] first = [.. sources.Select(source => Results.GetValueOrDefault(source.Claim.Name).Copy).OfType<VolumeCopy>()];
        if (!first.Any(HasChanged) || limit == TimeSpan.Zero) return;

        // The second try counts only as a whole, so that the copies never stem from two moments.
        List<(Source Source, VolumeCopy Copy)> second = [];
        await CopyOnceAsync(sources, request with { StagesEverything = true }, (source, copy) => second.Add((source, copy)), cancellation);
        if (second.Count < sources.Length) return;
        TimeSpan firstPause = first[0].Moment!.Pause;
        foreach ((Source source, VolumeCopy copy) in second)
        {
            Keep(source, copy with { Moment = copy.Moment is { } verdict ? verdict with { Pause = verdict.Pause + firstPause } : null });
        }
    }

    private Task CopyOnceAsync(
        Source[] sources, SnapshotRequest request, Action<Source, VolumeCopy> keep, CancellationToken cancellation) =>
        NoteFailureAsync(sources.Select(source => source.Claim), async () =>
        {
            DateTime begun = TimeProvider.System.GetUtcNow().UtcDateTime;
            tell(sources[0].Claim, request.StagesEverything ? ": it has changed; taking a second snapshot" : ": taking a snapshot");
            using NodeSnapshot snapshot = await NodeSnapshot.TakeAsync(sources[0].Folder, request, cancellation);
            foreach (Source source in sources)
            {
                await NoteFailureAsync([source.Claim], async () => keep(source, await StoreAsync(snapshot, source, begun, cancellation)));
            }
        });

    private async Task<VolumeCopy> StoreAsync(NodeSnapshot snapshot, Source source, DateTime begun, CancellationToken cancellation)
    {
        PersistentVolumeClaim claim = source.Claim;
        CopyVerdict? verdict = null;
        (string part, long bytes) = await repository.WriteVolumeAsync(
            VolumeCopy.FileOf(claim.Namespace, claim.Name),
            tags,
            async (archive, token) => verdict = await snapshot.CopyAsync(source.Folder, archive, null, token),
            sent => tell(claim, $": {sent >> 20} MiB"),
            cancellation);
        string policy = source.Volume.Spec.PersistentVolumeReclaimPolicy;
        return new VolumeCopy(claim.Namespace, claim.Name, source.Folder.Node, part, bytes, begun, policy, source.IsEmpty)
        {
            Moment = verdict,
            ClaimUid = claim.Metadata.Uid,
            Folder = source.Folder.Name,
        };
    }

    private void Keep(Source source, VolumeCopy copy) =>
        Results[source.Claim.Name] = (new BackupChoice(EntryOf(source, copy), Copies: true), copy);

    private async Task NoteFailureAsync(IEnumerable<PersistentVolumeClaim> claims, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception failure) when (failure is BackupException or VolumeFailure or HttpRequestException)
        {
            foreach (PersistentVolumeClaim claim in claims) Failures[claim.Name] = failure.Message;
        }
    }

    private sealed record Source(PersistentVolumeClaim Claim, PersistentVolume Volume, NodeFolder Folder, bool IsEmpty);
}
