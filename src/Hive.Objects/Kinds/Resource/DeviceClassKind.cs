namespace Hive.Objects;

/// <summary>Classes of devices.</summary>
internal sealed class DeviceClassKind : KindDefinition<DeviceClass>
{
    public DeviceClassKind() : base("deviceclasses")
    {
        Namespaced = false;
        TracksGeneration = true;
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } = [Column("Name"), Column("Age")];

    protected override void Validate(DeviceClass item, FieldErrors errors)
    {
        DeviceRules.Selectors(item.Spec.Selectors, "spec.selectors", errors);
        errors.AtMost("spec.config", item.Spec.Config.Count, DeviceRules.MaxItems);
        foreach (var (config, at) in item.Spec.Config.At("spec.config")) DeviceRules.Configuration(config.Opaque, at, errors);
    }

    protected override void Fill(TableCells cells, DeviceClass item, Time now) => cells.Text(item.Metadata.Name).Age(item, now);
}
