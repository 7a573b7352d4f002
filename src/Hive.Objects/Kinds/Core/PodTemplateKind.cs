namespace Hive.Objects;

/// <summary>Pod templates.</summary>
internal sealed class PodTemplateKind : KindDefinition<PodTemplate>
{
    public PodTemplateKind() : base("podtemplates") => TracksGeneration = true;

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } = [Column("Name"), Column("Containers"), Column("Images"),
        Column("Pod Labels", description: "The labels of the pod.")];

    protected override PodTemplate Default(PodTemplate item) => item with { Template = PodDefaults.Apply(item.Template) };

    protected override void Validate(PodTemplate item, FieldErrors errors) =>
        PodValidation.Validate(item.Template, "template", errors);

    protected override IEnumerable<string> SpecWarnings(PodTemplate item, bool isNew) => PodWarnings.Of(item.Template, "template");

    protected override void Fill(TableCells cells, PodTemplate item, Time now) => cells.Text(item.Metadata.Name).Containers(item.Template)
        .Labels(item.Template.Metadata.Labels);
}
