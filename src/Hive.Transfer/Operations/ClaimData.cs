using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Transfer.Operations;

/// <summary>
/// Loads the data of one claim of the class <c>local</c> from a tar archive. Each method
/// throws <see cref="VolumeFailure"/> if it fails, and can then be repeated.
/// </summary>
internal sealed class ClaimData(KubernetesClient client, string space, string name, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);

    /// <inheritdoc cref="ClaimLoad.IsRetained"/>
    public bool IsRetained { get; init; }

    /// <summary>Fills a claim that has no data, and lets its pods start. Returns the node that has the data.</summary>
    /// <param name="node">For a claim without a volume. Null: a node that suits its pods.</param>
    /// <param name="sent">Gets the bytes so far.</param>
    public async Task<string> LoadAsync(Stream archive, string? node = null, Action<long>? sent = null)
    {
        using var site = new ApiSite(client) { Upload = (archive, sent) };
        var load = new OperationRequest(new ClaimLoad(space, name, FileSource.Upload, node, IsRetained));
        OperationView last = await new LocalOperation(show: _ => { }).RunAsync(load, site, cancellation);
        if (last.State != OperationState.Done)
        {
            throw new VolumeFailure(last.Reason ?? last.Lines.Last(line => line.Kind == LineKind.Error).Text);
        }
        return await LocalOperation.AskAsync(client, facts => BoundClaim.Get(facts, space, name).Node, cancellation);
    }

    /// <summary>Lets the pods of a claim of any class start with what its volume has.</summary>
    public async Task LoadNothingAsync(string? node = null)
    {
        PersistentVolumeClaim claim = await _objects.GetAsync<PersistentVolumeClaim>(space, name);
        PersistentVolume? volume =
            claim.Spec.VolumeName.Length == 0 ? null : await _objects.FindAsync<PersistentVolume>("", claim.Spec.VolumeName);
        bool isLost = volume is not null && ClaimReference.Names(volume, claim) && LocalStorage.Owns(volume) && !LocalStorage.IsNew(volume)
            && LocalStorage.NodeOf(volume) is not null && !(await NodeFolder.Of(client, volume).DescribeAsync(cancellation)).Exists;
        // An archive without entries is only its end mark.
        if (isLost || node is not null) await LoadAsync(new MemoryStream(new byte[1024]), node);
        else await _objects.AnnotateAsync(claim, (LocalStorage.AwaitingData, null));
    }

    /// <inheritdoc cref="NodeFit.Choose"/>
    public Task<string> ChooseNodeAsync(PersistentVolumeClaim claim, string? preferred = null) =>
        LocalOperation.AskAsync(client, facts => NodeFit.Choose(facts, claim, preferred), cancellation);
}
