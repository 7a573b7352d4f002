namespace Hive.Backups;

/// <summary>
/// The copy of a pushed image for one architecture, in a snapshot of restic. For an image with a record, it is the
/// manifest followed by its blobs. For an image that an earlier release has pushed, it is the runtime's archive.
/// </summary>
/// <param name="Version">The digest of the manifest, or the runtime's id of the image.</param>
/// <param name="Part">The id of that snapshot. Later backups use it too.</param>
/// <param name="ManifestBytes">0 for an archive.</param>
internal sealed record ImageCopy(string Image, string Architecture, string Version, string Part, long Bytes, int ManifestBytes)
{
    public const string File = "image";

    public bool HasRecord() => ManifestBytes > 0;

    public override string ToString() => $"image {Image} ({Architecture})";
}
