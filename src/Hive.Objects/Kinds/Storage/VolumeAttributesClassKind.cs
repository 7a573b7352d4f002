namespace Hive.Objects;

/// <summary>Classes of volume attributes.</summary>
internal sealed class VolumeAttributesClassKind : KindDefinition<VolumeAttributesClass>
{
    public VolumeAttributesClassKind() : base("volumeattributesclasses")
    {
        ShortNames = ["vac"];
        Namespaced = false;
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
        [Column("Name"), Column("DriverName", description: "The CSI driver."), Column("Age")];

    protected override VolumeAttributesClass Initial(VolumeAttributesClass item) => item with { Metadata = Deletion.WithProtection(item) };

    protected override void Validate(VolumeAttributesClass item, FieldErrors errors)
    {
        errors.Optional("driverName", item.DriverName, name => Names.QualifiedName(name.ToLowerInvariant()));
        if (item.Parameters.IsEmpty) errors.Required("parameters", "must contain at least one key/value pair");
        StorageClassKind.ValidateParameters(item.Parameters, errors);
    }

    protected override void ValidateChange(VolumeAttributesClass updated, VolumeAttributesClass current, FieldErrors errors) =>
        errors.Immutable("", updated, current, "driverName", "parameters");

    protected override void Fill(TableCells cells, VolumeAttributesClass item, Time now) =>
        cells.Text(item.Metadata.Name).Text(item.DriverName).Age(item, now);
}
