using Hive.Objects;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>
/// The files that a failover or a fork has left on this node. They stay in the image as a subvolume, where
/// they cost only their difference. A link of the same name shows them as the folder of a deleted volume.
/// </summary>
/// <param name="volume">The name of the volume whose image this is.</param>
internal sealed class KeptSubvolumes(string volume, BtrfsImage image, ClaimFolders folders)
{
    public string[] Names => [.. image.Names().Where(StandbyStorage.IsKeptFolder).Order(StringComparer.Ordinal)];

    /// <summary>True if the folder of this name leads into the image, also while that is not mounted.</summary>
    public bool IsLinked(string name) => folders.ReadLink(folders.FolderOf(name)) == FilesOf(name);

    /// <summary>True if the node has these files, in the image or as a plain folder.</summary>
    public bool Has(string name) => Directory.Exists(folders.FolderOf(name)) || Names.Contains(name);

    /// <summary>Gives a subvolume the name of its kept folder.</summary>
    public Task KeepAsync(string subvolume, string name, CancellationToken cancellation) => folders.ExclusivelyAsync(name, async () =>
    {
        Invariant.Check(StandbyStorage.IsKeptFolder(name) && !Has(name));
        WholeFiles.Rename(image.PathOf(subvolume), image.PathOf(name));
        await image.SyncAsync(cancellation);
        Link(name);
    });

    /// <summary>Finishes what a crash has interrupted.</summary>
    public async Task RepairAsync(CancellationToken cancellation)
    {
        foreach (string name in Names)
        {
            await folders.ExclusivelyAsync(name, () => RepairAsync(name, cancellation));
        }
    }

    /// <summary>Replaces the link by a plain folder with the same files. Does nothing if there is no such link.</summary>
    public Task CopyOutAsync(string name, CancellationToken cancellation) => folders.ExclusivelyAsync(name, async () =>
    {
        await RepairAsync(name, cancellation);
        if (!IsLinked(name)) return;
        if (!Names.Contains(name)) throw new VolumeException($"{name} is in the image of {volume}, which is not mounted or has gone back");

        // The copy must not make the node evict its pods.
        long room = ClaimSnapshots.SpareBytes(Path.GetDirectoryName(image.Root)!);
        await ImageCopies.RescueAsync(folders, FilesOf(name), folders.FolderOf(name), room, cancellation);
        await image.DeleteAsync(name, cancellation);
    });

    /// <summary>Deletes the subvolume durably. The caller then removes the link like any folder.</summary>
    public Task DeleteAsync(string name) => folders.ExclusivelyAsync(name, async () =>
    {
        if (IsLinked(name) && image.Exists && !image.IsMounted) throw new VolumeException($"the image of {volume} is not mounted");
        if (Names.Contains(name)) await image.DeleteAsync(name, CancellationToken.None);

        // Also syncs if the subvolume is gone, because an earlier call may have failed after the deletion.
        if (image.IsMounted) await image.SyncAsync(CancellationToken.None);
    });

    private string FilesOf(string name) => Path.Combine(image.PathOf(name), volume);

    private async Task RepairAsync(string name, CancellationToken cancellation)
    {
        if (IsLinked(name) || !Names.Contains(name)) return;
        bool isCopiedOut = DiskCalls.FactsOf(folders.FolderOf(name)) is not null;
        if (isCopiedOut) await image.DeleteAsync(name, cancellation);
        else Link(name);
    }

    private void Link(string name)
    {
        if (!IsLinked(name)) ImageCopies.Link(folders.FolderOf(name), FilesOf(name));
    }
}
