using Hive.Client.Kubernetes;
using Hive.Images.Pushed;
using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Backups.Restores;

/// <summary>Brings back the pushed images that no node has. It never replaces a version that was pushed after the backup.</summary>
internal sealed class ImageRestore(KubernetesClient client, ChosenBackup backup, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);
    private readonly HashSet<ImageCopy> _done = [];
    private int _failures;

    /// <summary>The record names of the wanted images. Null for all.</summary>
    public HashSet<string?>? Only { get; init; }

    private IEnumerable<ImageCopy> Open => (backup.Manifest.Images ?? []).Where(copy => IsWanted(copy.Image) && !_done.Contains(copy));

    /// <summary>Restores each image for whose architecture a node is ready. One that fails does not hold up the others.</summary>
    public async Task RunAsync()
    {
        if (!Open.Any()) return;
        ILookup<string, string> ready = await ReadyNodesAsync();
        foreach (ImageCopy copy in Open.Where(copy => ready.Contains(copy.Architecture)).ToArray())
        {
            _done.Add(copy);
            NodeImage[] places = [.. ready[copy.Architecture].Select(node => new NodeImage(client, node, copy.Image))];
            try
            {
                if (await IsLackingAsync(copy, places)) await LoadAsync(copy, places);
            }
            catch (Exception failure) when (failure is BackupException or VolumeFailure)
            {
                _failures++;
                backup.Reporter.Complain($"{copy}: {failure.Message}");
            }
        }
    }

    /// <summary>Waits for the first node of a new cluster, unless the backup has no images.</summary>
    public async Task AwaitNodeAsync(TimeSpan patience)
    {
        if (!Open.Any()) return;
        backup.Reporter.Say("The pushed images are loaded as soon as the first node is ready");
        await _objects.UntilAsync(HasReadyNodeAsync, patience, "no node is ready. Run this command again to go on");
    }

    /// <summary>Names the pushed images that the saved cluster had, and the backup lacks.</summary>
    public void WarnOfUnsaved(SavedState state)
    {
        IEnumerable<string> saved = (backup.Manifest.Images ?? []).Select(copy => copy.Image);
        string[] names = [.. ClusterImage.AllOf(state).Select(image => image.Name).Where(IsWanted).Except(saved)];
        if (names.Length == 0) return;
        backup.Reporter.Warn($"the backup lacks these pushed images: {string.Join(", ", names)}. If no node has them, push them again");
    }

    /// <exception cref="BackupException">The load of an image has failed.</exception>
    public void Finish()
    {
        foreach (ImageCopy copy in Open)
        {
            backup.Reporter.Warn(
                $"{copy} is not restored, because no such node is ready. Later, `hive backup restore namespace` brings it");
        }
        if (_failures > 0) throw new BackupException($"images that were not restored: {_failures}. Run this command again to go on");
    }

    private bool IsWanted(string image) => Only?.Contains(PushedImages.RecordName(image)) != false;

    private async Task<ILookup<string, string>> ReadyNodesAsync() =>
        (await _objects.ListAsync<Node>()).Where(NodeReadiness.IsReady).ToLookup(ClusterImage.ArchitectureOf, node => node.Name);

    private async Task<bool> HasReadyNodeAsync()
    {
        try
        {
            return (await ReadyNodesAsync()).Count > 0;
        }
        catch (VolumeFailure)
        {
            // The queens are still starting.
            return false;
        }
    }

    private async Task<bool> IsLackingAsync(ImageCopy copy, NodeImage[] places)
    {
        PushedImage? record = await _objects.FindAsync<PushedImage>("", PushedImages.RecordName(copy.Image)!);
        string? current = record?.Spec.Digests.Get(copy.Architecture);
        bool isReplaced = current is null ? record is not null && !copy.HasRecord() : current != copy.Version;
        foreach (NodeImage place in places)
        {
            if (await place.FindVersionAsync(current, cancellation) is not null) return false;
        }
        if (isReplaced) backup.Reporter.Warn($"{copy} was pushed again after this backup, and no node has that version; push it again");
        return !isReplaced;
    }

    private async Task LoadAsync(ImageCopy copy, NodeImage[] places)
    {
        NodeImage first = places[0];
        string? digest = copy.HasRecord() ? copy.Version : null;
        await backup.Repository.ReadImageAsync(copy, (from, stop) => SendAsync(copy, from, first, stop), cancellation);
        if (digest is not null) VolumeObjects.Demand(await first.InstallAsync(digest, source: null, cancellation));
        foreach (NodeImage other in places.Skip(1))
        {
            ApiAnswer answer = await other.InstallAsync(digest, first.Node, cancellation);
            if (!answer.Ok) backup.Reporter.Warn($"{other.Node} fetches the {copy} only when a pod needs it: {answer.Message}");
        }
        backup.Reporter.Say($"{copy}: restored, {ByteSize.Text(copy.Bytes)}");
    }

    private static Task SendAsync(ImageCopy copy, Stream from, NodeImage place, CancellationToken stop)
    {
        Task SendBlobAsync(Blob blob, Stream bytes) =>
            place.SendAsync($"{blob.Digest}", to => ImageBlobs.CopyAsync(blob, bytes, to, stop), stop);

        return copy.HasRecord()
            ? ImageBlobs.ReadAsync(copy, from, SendBlobAsync, stop)
            : place.SendAsync(null, to => from.CopyToAsync(to, stop), stop);
    }
}
