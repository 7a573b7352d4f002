namespace Hive.Objects;

/// <summary>Templates for claims of devices.</summary>
internal sealed class ResourceClaimTemplateKind() : KindDefinition<ResourceClaimTemplate>("resourceclaimtemplates")
{
    public override IReadOnlyList<TableColumnDefinition> Columns { get; } = [Column("Name"), Column("Age")];

    protected override ResourceClaimTemplate Default(ResourceClaimTemplate item) =>
        item with { Spec = item.Spec with { Spec = DeviceClaimRules.WithDefaults(item.Spec.Spec) } };

    protected override void Validate(ResourceClaimTemplate item, FieldErrors errors)
    {
        var metadata = item.Spec.Metadata;
        MetadataValidation.Labels(metadata.Labels, "spec.metadata.labels", errors);
        MetadataValidation.Annotations(metadata.Annotations, "spec.metadata.annotations", errors);
        if (!FieldRules.Same(metadata, new ObjectMeta { Labels = metadata.Labels, Annotations = metadata.Annotations }))
        {
            errors.Forbidden("spec.metadata", "only labels and annotations can be set");
        }
        DeviceClaimRules.Validate(item.Spec.Spec.Devices, "spec.spec.devices", errors);
    }

    protected override void ValidateChange(ResourceClaimTemplate updated, ResourceClaimTemplate current, FieldErrors errors) =>
        errors.Immutable("", updated, current, "spec");

    protected override void Fill(TableCells cells, ResourceClaimTemplate item, Time now) => cells.Text(item.Metadata.Name).Age(item, now);
}
