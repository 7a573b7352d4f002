namespace Hive.Objects;

/// <summary>Replica sets.</summary>
internal sealed class ReplicaSetKind : KindDefinition<ReplicaSet>
{
    public ReplicaSetKind() : base("replicasets")
    {
        ShortNames = ["rs"];
        Categories = ["all"];
        TracksGeneration = true;
        SubResources = [SubResource.Scale, SubResource.Status("ReplicaSet")];
        Scalable(item => item.Spec.Replicas, item => item.Status.Replicas, item => item.Spec.Selector,
            (item, replicas) => item with { Spec = item.Spec with { Replicas = replicas } });
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Desired", "integer"), Column("Current", "integer"), Column("Ready", "integer"), Column("Age"),
        Column("Containers", priority: 1), Column("Images", priority: 1), Column("Selector", priority: 1),
    ];

    protected override ReplicaSet Default(ReplicaSet item) =>
        item with { Spec = item.Spec with { Template = PodDefaults.Apply(item.Spec.Template) } };

    protected override void Validate(ReplicaSet item, FieldErrors errors) =>
        WorkloadValidation.Validate("deployment", item.Spec.Selector, item.Spec.Template, errors);

    protected override void ValidateChange(ReplicaSet updated, ReplicaSet current, FieldErrors errors) =>
        WorkloadValidation.ImmutableSelector(updated.Spec.Selector, current.Spec.Selector, errors);

    protected override IEnumerable<string> SpecWarnings(ReplicaSet item, bool isNew) =>
        [.. isNew ? PodWarnings.OfName(item.Name) : [], .. PodWarnings.Of(item.Spec.Template, "spec.template")];

    protected override void ValidateStatus(ReplicaSet item, FieldErrors errors)
    {
        var status = item.Status;
        WorkloadStatus.Counts(status, errors);
        WorkloadStatus.Replicas(status.Replicas, status.ReadyReplicas, status.AvailableReplicas, errors,
            ("fullyLabeledReplicas", status.FullyLabeledReplicas));
    }

    protected override void Fill(TableCells cells, ReplicaSet item, Time now) =>
        cells.Text(item.Metadata.Name)
            .Number(item.Spec.Replicas ?? 1)
            .Number(item.Status.Replicas)
            .Number(item.Status.ReadyReplicas)
            .Age(item, now)
            .Containers(item.Spec.Template)
            .Selector(item.Spec.Selector);
}
