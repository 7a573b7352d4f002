namespace Hive.Objects;

/// <summary>The records of <c>hive image push</c>. They are objects, so history, undo and backups include them.</summary>
internal sealed class PushedImageKind : KindDefinition<PushedImage>
{
    public PushedImageKind() : base("pushedimages")
    {
        Namespaced = false;
        SubResources = [SubResource.Status("PushedImage")];
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
        [Column("Name"), Column("Image"), Column("Version"), Column("By"), Column("Age")];

    protected override void Validate(PushedImage item, FieldErrors errors)
    {
        string? name = PushedImages.RecordName(item.Spec.Image);
        if (name is null) errors.Invalid("spec.image", item.Spec.Image, "must be the name of an image");
        else if (name != item.Name) errors.Invalid("metadata.name", item.Name, $"must be {name} for this image");
        foreach ((string architecture, string digest) in item.Spec.Digests)
        {
            if (!PushedImages.IsDigest(digest)) errors.Invalid($"spec.digests[{architecture}]", digest, "must be a SHA-256 digest");
        }
    }

    protected override void Fill(TableCells cells, PushedImage item, Time now) =>
        cells.Text(item.Name).Text(item.Spec.Image).Text(PushedImages.VersionOf(item)).Text(item.Spec.PushedBy).Age(item, now);
}
