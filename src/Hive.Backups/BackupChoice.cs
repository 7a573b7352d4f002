using Hive.Objects;
using Hive.Operations;
using Hive.Transfer.Volumes;

namespace Hive.Backups;

/// <summary>Decides whether a backup copies a claim, or why it leaves it out. Pure.</summary>
/// <param name="Entry">Its entry in the account, unless the copy fails.</param>
/// <param name="Copies">True if its folder is copied. An empty folder is copied too, for its owner and mode.</param>
/// <param name="KeepsEarlierCopy">True if the backup takes over the claim's copy from the backup before.</param>
internal sealed record BackupChoice(ClaimEntry Entry, bool Copies = false, bool KeepsEarlierCopy = false)
{
    /// <summary>On a claim: <c>false</c> leaves it out.</summary>
    public const string Annotation = "hive.io/backup";

    /// <summary>Decides by the objects alone. Returns null if the claim's drone must look at its folder.</summary>
    public static BackupChoice? ByObjects(ClaimFacts facts)
    {
        PersistentVolumeClaim claim = facts.Claim;
        BackupChoice LeftOut(string reason) => new(ClaimEntry.LeftOut(claim, reason));
        if (claim.Metadata.Annotations.Get(Annotation) == "false") return LeftOut($"it has the annotation {Annotation}: \"false\"");
        if (facts.IsScratch) return LeftOut("it belongs to an ephemeral volume");
        if (facts.IsLost)
        {
            return Failed(claim, $"it has lost its PersistentVolume {claim.Spec.VolumeName}. "
                + "If `hive volume list` shows that folder, `hive volume restore` gives it a claim");
        }
        if (facts.Volume is not { } volume) return facts.Awaited is null ? LeftOut("it has no volume yet") : Waits(facts);
        if (!LocalStorage.Owns(volume)) return LeftOut($"its data is {PlaceOf(volume)}, which Hive does not copy");
        return LocalStorage.NodeOf(volume) is null ? Failed(claim, $"its volume {volume.Name} names no single node") : null;
    }

    /// <summary>Decides on a claim that <see cref="ByObjects"/> has left open. Files are copied whatever the annotations say.</summary>
    public static BackupChoice ByFolder(ClaimFacts facts, FolderFacts folder)
    {
        (PersistentVolumeClaim claim, PersistentVolume volume) = (facts.Claim, facts.LocalVolume!);
        if (folder is { Exists: true, IsEmpty: false }) return new(ClaimEntry.Copied(claim, folder.Bytes), Copies: true);
        bool isKnownLoss = !folder.Exists && LocalStorage.HasData(volume);
        if (facts.Awaited is not null && !isKnownLoss) return Waits(facts);
        if (folder.Exists || LocalStorage.IsNew(volume)) return new(ClaimEntry.Empty(claim), Copies: folder.Exists);
        string node = LocalStorage.NodeOf(volume)!;
        return Failed(claim, $"there is no folder {folder.Name} on {node}. Mount its disk, run {VolumeRecovery.CommandFor(node)}, "
            + $"or give it up with {ShellCommand.Cite($"hive volume load {claim.Name} -n {claim.Namespace} --empty")}");
    }

    /// <summary>For a claim whose drone, hook or copy has failed.</summary>
    public static BackupChoice Failed(PersistentVolumeClaim claim, string reason) =>
        new(ClaimEntry.Failed(claim, reason), KeepsEarlierCopy: true);

    /// <summary>The entries for folders of drones that none of the claims has, such as retained ones.</summary>
    public static IEnumerable<ClaimEntry> Unclaimed(IEnumerable<ClaimFacts> claims, IEnumerable<PersistentVolume> volumes) => volumes
        .Where(LocalStorage.Owns).ExceptBy(claims.Select(facts => facts.Volume?.Name), volume => volume.Name)
        .Select(volume => new ClaimEntry("", volume.Name, ClaimOutcome.LeftOut, Reason: "it has no claim"));

    /// <summary>Where a volume that is not Hive's own has its data.</summary>
    public static string PlaceOf(PersistentVolume volume) => volume.Spec switch
    {
        { HostPath: { } host } => $"in the hostPath {host.Path}",
        { Local: { } local } => $"in the path {local.Path} of a node",
        { Nfs: { } export } => $"on the NFS server {export.Server}",
        { Csi: { } csi } => $"in a volume of the driver {csi.Driver}",
        _ => $"in the volume {volume.Name}",
    };

    private static BackupChoice Waits(ClaimFacts facts) =>
        new(ClaimEntry.LeftOut(facts.Claim, "it still waits for its data"), KeepsEarlierCopy: true);
}
