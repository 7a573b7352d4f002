using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Operations;

namespace Hive.Transfer.Volumes;

/// <summary>Writes the data of one claim as a tar archive of one moment. Throws <see cref="VolumeFailure"/> if that fails.</summary>
internal sealed class ClaimSave(KubernetesClient client, string space, string name, CancellationToken cancellation)
{
    /// <summary>Returns the lines that the user should read.</summary>
    /// <param name="archive">If it can seek, a copy that has changed is made a second time.</param>
    /// <param name="received">Gets the bytes so far, and about how many there will be.</param>
    public async Task<List<string>> RunAsync(Stream archive, Action<long, long> received)
    {
        var objects = new VolumeObjects(client, cancellation);
        PersistentVolumeClaim claim = await objects.GetAsync<PersistentVolumeClaim>(space, name);
        PersistentVolume volume = await objects.VolumeOfAsync(claim)
            ?? throw new VolumeFailure($"the claim {name} has no volume yet, so there is nothing to save");
        NodeFolder folder = NodeFolder.Of(client, volume);
        FolderFacts facts = await folder.DescribeAsync(cancellation);
        var pause = CopyPause.Of(claim);
        void Copied(long bytes) => received(bytes, facts.Bytes);

        var request = new SnapshotRequest([folder.Name], pause.Limit, StagesEverything: false);
        CopyVerdict? verdict = await CopyAsync(folder, request, archive, Copied);
        if (verdict?.Change is not null && archive.CanSeek && !pause.IsOff)
        {
            archive.SetLength(0);
            CopyVerdict? second = await CopyAsync(folder, request with { StagesEverything = true }, archive, Copied);
            verdict = second is null ? null : second with { Pause = second.Pause + verdict.Pause };
        }
        return [.. Remarks(verdict, facts, pause)];
    }

    private async Task<CopyVerdict?> CopyAsync(NodeFolder folder, SnapshotRequest request, Stream archive, Action<long> copied)
    {
        copied(0);
        using NodeSnapshot snapshot = await NodeSnapshot.TakeAsync(folder, request, cancellation);
        return await snapshot.CopyAsync(folder, archive, copied, cancellation);
    }

    private IEnumerable<string> Remarks(CopyVerdict? verdict, FolderFacts facts, CopyPause pause)
    {
        if (pause.Flaw is { } flaw) yield return $"Warning: {name}: {flaw}";
        if (verdict is null && facts.Pod is { } pod)
        {
            yield return $"Warning: the pod {pod} uses {name}. Stop it first for an archive of one moment";
        }
        if (verdict?.Change is not null) yield return $"Warning: {name}: {verdict}";
        else if (verdict?.Pause > TimeSpan.Zero) yield return $"{name}: {verdict}";
    }
}
