using System.Globalization;

namespace Hive.Objects;

/// <summary>Stateful sets.</summary>
internal sealed class StatefulSetKind : KindDefinition<StatefulSet>
{
    public StatefulSetKind() : base("statefulsets")
    {
        ShortNames = ["sts"];
        Categories = ["all"];
        TracksGeneration = true;
        SubResources = [SubResource.Scale, SubResource.Status("StatefulSet")];
        Scalable(item => item.Spec.Replicas, item => item.Status.Replicas, item => item.Spec.Selector,
            (item, replicas) => item with { Spec = item.Spec with { Replicas = replicas } });
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
        [Column("Name"), Column("Ready", description: "Ready pods of wanted pods."), Column("Age"), Column("Containers", priority: 1),
            Column("Images", priority: 1)];

    // The names of the pods are host names.
    protected override string? NameProblem(string name) => Names.Label(name);

    protected override StatefulSet Default(StatefulSet item)
    {
        var spec = item.Spec;
        var strategy = spec.UpdateStrategy;
        if (strategy is { Type: "" } or { Type: StatefulSetUpdateStrategyType.RollingUpdate, RollingUpdate: not null })
        {
            strategy = new() { Type = StatefulSetUpdateStrategyType.RollingUpdate, RollingUpdate = WithPartition(strategy.RollingUpdate) };
        }
        return item with
        {
            Spec = spec with
            {
                UpdateStrategy = strategy,
                PersistentVolumeClaimRetentionPolicy = spec.PersistentVolumeClaimRetentionPolicy
                    ?? new StatefulSetPersistentVolumeClaimRetentionPolicy
                    {
                        WhenDeleted = PersistentVolumeClaimRetentionPolicyType.Retain,
                        WhenScaled = PersistentVolumeClaimRetentionPolicyType.Retain,
                    },
                VolumeClaimTemplates =
                [
                    .. spec.VolumeClaimTemplates.Select(claim => claim with { Spec = PersistentVolumeClaimKind.DefaultSpec(claim.Spec) }),
                ],
                Template = PodDefaults.Apply(spec.Template),
            },
        };
    }

    protected override void Validate(StatefulSet item, FieldErrors errors)
    {
        WorkloadValidation.Validate("statefulset", item.Spec.Selector, item.Spec.Template, errors,
            item.Spec.VolumeClaimTemplates.Select(claim => claim.Metadata.Name));
        foreach (var (claim, at) in item.Spec.VolumeClaimTemplates.At("spec.volumeClaimTemplates"))
        {
            errors.Filled($"{at}.metadata.name", claim.Metadata.Name, Names.Label);
            PersistentVolumeClaimKind.ValidateSpec(claim.Spec, $"{at}.spec", errors);
        }
        var strategy = item.Spec.UpdateStrategy;
        if (strategy.Type == StatefulSetUpdateStrategyType.OnDelete && strategy.RollingUpdate is not null)
        {
            errors.Invalid("spec.updateStrategy.rollingUpdate", strategy.RollingUpdate, "only allowed for updateStrategy 'RollingUpdate'");
        }
        if (strategy.RollingUpdate?.MaxUnavailable is { } amount)
        {
            Amounts.Check(amount, "spec.updateStrategy.rollingUpdate.maxUnavailable", atLeastOne: true, atMostAll: true, errors);
        }
    }

    protected override void ValidateChange(StatefulSet updated, StatefulSet current, FieldErrors errors)
    {
        var (next, old) = (updated.Spec, current.Spec);
        var allowed = old with
        {
            Replicas = next.Replicas,
            Ordinals = next.Ordinals,
            Template = next.Template,
            UpdateStrategy = next.UpdateStrategy,
            RevisionHistoryLimit = next.RevisionHistoryLimit,
            PersistentVolumeClaimRetentionPolicy = next.PersistentVolumeClaimRetentionPolicy,
            MinReadySeconds = next.MinReadySeconds,
        };
        if (TypeSchema.Of(typeof(StatefulSetSpec)).Same(next, allowed)) return;
        errors.Forbidden(
            "spec",
            "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', "
            + "'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden");
    }

    protected override IEnumerable<string> SpecWarnings(StatefulSet item, bool isNew) =>
    [
        .. PodWarnings.Of(item.Spec.Template, "spec.template"),
        .. item.Spec.VolumeClaimTemplates.At("spec.volumeClaimTemplates")
            .SelectMany(claim => PersistentVolumeClaimKind.SpecWarnings(claim.Item.Spec, claim.Path)),
        .. item.Spec.RevisionHistoryLimit < 0
            ? ["spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended"]
            : Array.Empty<string>(),
    ];

    protected override void ValidateStatus(StatefulSet item, FieldErrors errors)
    {
        var status = item.Status;
        WorkloadStatus.Counts(status, errors);
        WorkloadStatus.Replicas(status.Replicas, status.ReadyReplicas, status.AvailableReplicas, errors,
            ("currentReplicas", status.CurrentReplicas), ("updatedReplicas", status.UpdatedReplicas));
    }

    protected override void ValidateStatusChange(StatefulSet updated, StatefulSet current, FieldErrors errors) =>
        WorkloadStatus.Collisions(updated.Status.CollisionCount, current.Status.CollisionCount, errors);

    protected override void Fill(TableCells cells, StatefulSet item, Time now) =>
        cells.Text(item.Metadata.Name)
            .Text(string.Create(CultureInfo.InvariantCulture, $"{item.Status.ReadyReplicas}/{item.Spec.Replicas ?? 1}"))
            .Age(item, now)
            .Containers(item.Spec.Template);

    private static RollingUpdateStatefulSetStrategy WithPartition(RollingUpdateStatefulSetStrategy? rolling)
    {
        if (rolling is null) return new RollingUpdateStatefulSetStrategy { Partition = 0 };
        return rolling.Partition is null ? rolling with { Partition = 0 } : rolling;
    }
}
