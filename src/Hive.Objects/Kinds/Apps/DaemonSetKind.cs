using System.Globalization;

namespace Hive.Objects;

/// <summary>Daemon sets.</summary>
internal sealed class DaemonSetKind : KindDefinition<DaemonSet>
{
    /// <summary>Counts the changes of the template.</summary>
    private const string GenerationAnnotation = "deprecated.daemonset.template.generation";

    public DaemonSetKind() : base("daemonsets")
    {
        ShortNames = ["ds"];
        Categories = ["all"];
        TracksGeneration = true;
        SubResources = [SubResource.Status("DaemonSet")];
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Desired", "integer", description: "Nodes that should run the pod."),
        Column("Current", "integer", description: "Nodes that should run the pod and do."),
        Column("Ready", "integer", description: "Nodes whose pod is ready."),
        Column("Up-to-date", "integer", description: "Nodes whose pod is made from the current template."),
        Column("Available", "integer", description: "Nodes whose pod has been ready for the minimum time."),
        Column("Node Selector", description: "Labels of the nodes."), Column("Age"),
        Column("Containers", priority: 1), Column("Images", priority: 1), Column("Selector", priority: 1),
    ];

    protected override DaemonSet Default(DaemonSet item)
    {
        // As in Kubernetes, the annotation is a default, so the creator owns it.
        if (TemplateGeneration(item) == 0) item = WithTemplateGeneration(item, 1);
        var strategy = item.Spec.UpdateStrategy;
        if (strategy.Type == DaemonSetUpdateStrategyType.RollingUpdate)
        {
            var rolling = strategy.RollingUpdate ?? new RollingUpdateDaemonSet();
            strategy = strategy with
            {
                RollingUpdate = rolling with { MaxUnavailable = rolling.MaxUnavailable ?? 1, MaxSurge = rolling.MaxSurge ?? 0 },
            };
        }
        return item with { Spec = item.Spec with { UpdateStrategy = strategy, Template = PodDefaults.Apply(item.Spec.Template) } };
    }

    protected override void Validate(DaemonSet item, FieldErrors errors)
    {
        WorkloadValidation.Validate("daemonset", item.Spec.Selector, item.Spec.Template, errors);
        if (item.Spec.UpdateStrategy is not { Type: DaemonSetUpdateStrategyType.RollingUpdate, RollingUpdate: { } rolling }) return;
        var unavailable = Amounts.Check(rolling.MaxUnavailable, "spec.updateStrategy.rollingUpdate.maxUnavailable", atLeastOne: false,
            atMostAll: true, errors);
        var surge = Amounts.Check(rolling.MaxSurge, "spec.updateStrategy.rollingUpdate.maxSurge", atLeastOne: false,
            atMostAll: true, errors);
        if (unavailable > 0 && surge > 0)
        {
            errors.Invalid("spec.updateStrategy.rollingUpdate.maxSurge", rolling.MaxSurge,
                "may not be set when maxUnavailable is non-zero");
        }
        if (unavailable == 0 && surge == 0)
        {
            errors.Required("spec.updateStrategy.rollingUpdate.maxUnavailable", "cannot be 0 when maxSurge is 0");
        }
    }

    protected override void ValidateChange(DaemonSet updated, DaemonSet current, FieldErrors errors) =>
        WorkloadValidation.ImmutableSelector(updated.Spec.Selector, current.Spec.Selector, errors);

    protected override DaemonSet Initial(DaemonSet item) =>
        WithTemplateGeneration(base.Initial(item), Math.Max(1, TemplateGeneration(item)));

    // A set that an earlier release stored gets the annotation with its next template.
    protected override DaemonSet KeepWhenEmpty(DaemonSet updated, DaemonSet current)
    {
        var known = TemplateGeneration(current);
        var isSame = FieldRules.Same(updated.Spec.Template, current.Spec.Template);
        return WithTemplateGeneration(updated, isSame ? known : Math.Max(1, known) + 1);
    }

    protected override IEnumerable<string> SpecWarnings(DaemonSet item, bool isNew) =>
        PodWarnings.Of(item.Spec.Template, "spec.template");

    protected override void ValidateStatus(DaemonSet item, FieldErrors errors) => WorkloadStatus.Counts(item.Status, errors);

    protected override void ValidateStatusChange(DaemonSet updated, DaemonSet current, FieldErrors errors) =>
        WorkloadStatus.Collisions(updated.Status.CollisionCount, current.Status.CollisionCount, errors);

    protected override void Fill(TableCells cells, DaemonSet item, Time now) =>
        cells.Text(item.Metadata.Name)
            .Number(item.Status.DesiredNumberScheduled)
            .Number(item.Status.CurrentNumberScheduled)
            .Number(item.Status.NumberReady)
            .Number(item.Status.UpdatedNumberScheduled)
            .Number(item.Status.NumberAvailable)
            .Labels(item.Spec.Template.Spec.NodeSelector)
            .Age(item, now)
            .Containers(item.Spec.Template)
            .Selector(item.Spec.Selector);

    /// <summary>Zero if the set has no valid annotation.</summary>
    private static long TemplateGeneration(DaemonSet item) =>
        uint.TryParse(item.Metadata.Annotations.Get(GenerationAnnotation), CultureInfo.InvariantCulture, out var number) ? number : 0;

    private static DaemonSet WithTemplateGeneration(DaemonSet item, long number)
    {
        var annotations = number == 0
            ? item.Metadata.Annotations.Without(GenerationAnnotation)
            : item.Metadata.Annotations.With(GenerationAnnotation, number.ToString(CultureInfo.InvariantCulture));
        return item with { Metadata = item.Metadata with { Annotations = annotations } };
    }
}
