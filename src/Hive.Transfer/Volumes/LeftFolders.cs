using System.Security.Cryptography;
using System.Text;
using Hive.Objects;

namespace Hive.Transfer.Volumes;

/// <summary>Gives a volume to a folder that has none, such as one that is newer than a restored backup.</summary>
internal static class LeftFolders
{
    /// <summary>The size of a local volume is only a number.</summary>
    private const string Size = "1Gi";

    /// <summary>Null if no folder of that name is left behind.</summary>
    /// <exception cref="VolumeFailure">Several nodes have one.</exception>
    public static PersistentVolume? VolumeFor(IEnumerable<VolumeRow> rows, string folder, string? node) =>
        rows.Where(row => row.State == VolumeRow.LeftBehind && row.Folder == folder && (node ?? row.Node) == row.Node).ToArray() switch
        {
            [] => null,
            [{ Standby: { } record } image] => VolumeFor(image, record, rows),
            [var only] => VolumeFor(folder, only.Node),
            var several => throw new VolumeFailure(
                $"{string.Join(" and ", several.Select(row => row.Node))} have a folder {folder}; choose one with --node"),
        };

    /// <summary>Its name is not the folder's, because a volume on another node may have that.</summary>
    public static PersistentVolume VolumeFor(string folder, string node) => new()
    {
        Metadata = new ObjectMeta
        {
            Name = "found-" + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{node}/{folder}")))[..16],
            Annotations = StringMap.Of((VolumeAnnotations.ProvisionedBy, LocalStorage.Provisioner), (LocalStorage.UsedAnnotation, "true")),
        },
        Spec = new PersistentVolumeSpec
        {
            Capacity = OrdinalMap.FromPairs([KeyValuePair.Create("storage", Quantity.Parse(Size))]),
            AccessModes = ["ReadWriteOnce"],
            StorageClassName = LocalStorage.ClassName,
            PersistentVolumeReclaimPolicy = PersistentVolumeReclaimPolicy.Delete,
            Csi = new CSIPersistentVolumeSource { Driver = LocalStorage.Provisioner, VolumeHandle = folder },
            NodeAffinity = LocalStorage.AffinityTo(node),
        },
    };

    /// <summary>For an image of the class <c>standby</c>. Its nodes then confirm which of them has the newest copy.</summary>
    private static PersistentVolume VolumeFor(VolumeRow image, StandbyRecord record, IEnumerable<VolumeRow> rows)
    {
        if (rows.FirstOrDefault(row => row.Folder == image.Folder && row.State != VolumeRow.LeftBehind) is { } owner)
        {
            throw new VolumeFailure($"{image.Node} has only a former standby of the volume on {owner.Node}, which cannot get a claim");
        }
        PersistentVolume volume = VolumeFor(image.Folder, record.Primary);
        PersistentVolumeSpec spec = volume.Spec with
        {
            StorageClassName = StandbyStorage.ClassName,
            Capacity = volume.Spec.Capacity.With(ResourceName.Storage, image.Requested!.Value),
        };
        return StandbyStorage.With(volume with { Spec = spec }, record with { IsUnconfirmed = true, Accepted = null });
    }
}
