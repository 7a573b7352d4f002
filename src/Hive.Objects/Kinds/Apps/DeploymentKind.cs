using System.Globalization;

namespace Hive.Objects;

/// <summary>Deployments.</summary>
internal sealed class DeploymentKind : KindDefinition<Deployment>
{
    public DeploymentKind() : base("deployments")
    {
        ShortNames = ["deploy"];
        Categories = ["all"];
        TracksGeneration = true;
        SubResources = [SubResource.Scale, SubResource.Status("Deployment")];
        Scalable(item => item.Spec.Replicas, item => item.Status.Replicas, item => item.Spec.Selector,
            (item, replicas) => item with { Spec = item.Spec with { Replicas = replicas } });
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Ready", description: "Ready pods of wanted pods."),
        Column("Up-to-date", description: "Pods made from the current template."),
        Column("Available", description: "Pods ready for the minimum time."), Column("Age"), Column("Containers", priority: 1),
        Column("Images", priority: 1), Column("Selector", priority: 1),
    ];

    protected override Deployment Default(Deployment item)
    {
        var spec = item.Spec;
        if (spec.Strategy.Type == DeploymentStrategyType.RollingUpdate && spec.Strategy.RollingUpdate is null)
        {
            spec = spec with
            {
                Strategy = spec.Strategy with { RollingUpdate = new RollingUpdateDeployment { MaxSurge = "25%", MaxUnavailable = "25%" } },
            };
        }
        return item with { Spec = spec with { Template = PodDefaults.Apply(spec.Template) } };
    }

    protected override void Validate(Deployment item, FieldErrors errors)
    {
        WorkloadValidation.Validate("deployment", item.Spec.Selector, item.Spec.Template, errors);
        if (item.Spec.ProgressDeadlineSeconds is { } deadline && deadline <= item.Spec.MinReadySeconds)
        {
            errors.Invalid("spec.progressDeadlineSeconds", deadline, "must be greater than minReadySeconds");
        }
        var strategy = item.Spec.Strategy;
        if (strategy.Type == DeploymentStrategyType.Recreate && strategy.RollingUpdate is not null)
        {
            errors.Forbidden("spec.strategy.rollingUpdate", "may not be specified when strategy `type` is 'Recreate'");
        }
        if (strategy.RollingUpdate is not { } rolling) return;
        var unavailable = Amounts.Check(rolling.MaxUnavailable, "spec.strategy.rollingUpdate.maxUnavailable", atLeastOne: false,
            atMostAll: true, errors);
        var surge = Amounts.Check(rolling.MaxSurge, "spec.strategy.rollingUpdate.maxSurge", atLeastOne: false, atMostAll: false, errors);
        if (unavailable == 0 && surge == 0)
        {
            errors.Invalid("spec.strategy.rollingUpdate.maxUnavailable", rolling.MaxUnavailable, "may not be 0 when `maxSurge` is 0");
        }
    }

    protected override void ValidateChange(Deployment updated, Deployment current, FieldErrors errors) =>
        WorkloadValidation.ImmutableSelector(updated.Spec.Selector, current.Spec.Selector, errors);

    // The controller copies the annotations to the ReplicaSets, so it must see that they changed.
    protected override bool IsNewGeneration(Deployment updated, Deployment current) =>
        base.IsNewGeneration(updated, current) || !updated.Metadata.Annotations.Equals(current.Metadata.Annotations);

    protected override IEnumerable<string> SpecWarnings(Deployment item, bool isNew) =>
        [.. isNew ? PodWarnings.OfName(item.Name) : [], .. PodWarnings.Of(item.Spec.Template, "spec.template")];

    protected override void ValidateStatus(Deployment item, FieldErrors errors)
    {
        var status = item.Status;
        WorkloadStatus.Counts(status, errors);
        WorkloadStatus.Replicas(status.Replicas, status.ReadyReplicas, status.AvailableReplicas, errors,
            ("updatedReplicas", status.UpdatedReplicas));
    }

    protected override void ValidateStatusChange(Deployment updated, Deployment current, FieldErrors errors) =>
        WorkloadStatus.Collisions(updated.Status.CollisionCount, current.Status.CollisionCount, errors);

    protected override void Fill(TableCells cells, Deployment item, Time now) =>
        cells.Text(item.Metadata.Name)
            .Text(string.Create(CultureInfo.InvariantCulture, $"{item.Status.ReadyReplicas}/{item.Spec.Replicas ?? 1}"))
            .Number(item.Status.UpdatedReplicas)
            .Number(item.Status.AvailableReplicas)
            .Age(item, now)
            .Containers(item.Spec.Template)
            .Selector(item.Spec.Selector);
}
