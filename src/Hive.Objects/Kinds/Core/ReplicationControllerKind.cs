namespace Hive.Objects;

/// <summary>
/// Replication controllers. If the selector or the labels are absent, they are copied from the pod
/// template.
/// </summary>
internal sealed class ReplicationControllerKind : KindDefinition<ReplicationController>
{
    public ReplicationControllerKind() : base("replicationcontrollers")
    {
        ShortNames = ["rc"];
        Categories = ["all"];
        TracksGeneration = true;
        SubResources = [SubResource.Scale, SubResource.Status("ReplicationController")];
        Scalable(
            item => item.Spec.Replicas, item => item.Status.Replicas, item => new LabelSelector { MatchLabels = item.Spec.Selector },
            (item, replicas) => item with { Spec = item.Spec with { Replicas = replicas } });
        Selectable("status.replicas", item => item.Status.Replicas.ToString(System.Globalization.CultureInfo.InvariantCulture));
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Desired", "integer"), Column("Current", "integer"), Column("Ready", "integer"), Column("Age"),
        Column("Containers", priority: 1), Column("Images", priority: 1), Column("Selector", priority: 1),
    ];

    protected override ReplicationController Default(ReplicationController item)
    {
        if (item.Spec.Template is null) return item;
        var template = PodDefaults.Apply(item.Spec.Template);
        var labels = template.Metadata.Labels;
        return item with
        {
            Metadata = item.Metadata with { Labels = item.Metadata.Labels.Count == 0 ? labels : item.Metadata.Labels },
            Spec = item.Spec with { Selector = item.Spec.Selector.Count == 0 ? labels : item.Spec.Selector, Template = template },
        };
    }

    protected override void Validate(ReplicationController item, FieldErrors errors)
    {
        if (item.Spec.Selector.Count == 0) errors.Required("spec.selector");
        if (item.Spec.Template is null) errors.Required("spec.template");
        else if (item.Spec.Selector.Count > 0)
        {
            WorkloadValidation.Validate("replicationcontroller", new LabelSelector { MatchLabels = item.Spec.Selector },
                item.Spec.Template, errors);
        }
    }

    protected override IEnumerable<string> SpecWarnings(ReplicationController item, bool isNew) =>
        [.. isNew ? PodWarnings.OfName(item.Name) : [], .. PodWarnings.Of(item.Spec.Template ?? new PodTemplateSpec(), "spec.template")];

    protected override void ValidateStatus(ReplicationController item, FieldErrors errors)
    {
        var status = item.Status;
        WorkloadStatus.Counts(status, errors);
        WorkloadStatus.Replicas(status.Replicas, status.ReadyReplicas, status.AvailableReplicas, errors,
            ("fullyLabeledReplicas", status.FullyLabeledReplicas));
    }

    protected override void Fill(TableCells cells, ReplicationController item, Time now) =>
        cells.Text(item.Metadata.Name)
            .Number(item.Spec.Replicas ?? 1)
            .Number(item.Status.Replicas)
            .Number(item.Status.ReadyReplicas)
            .Age(item, now)
            .Containers(item.Spec.Template ?? new PodTemplateSpec())
            .Labels(item.Spec.Selector);
}
