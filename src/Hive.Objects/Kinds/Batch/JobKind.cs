using System.Globalization;

namespace Hive.Objects;

/// <summary>
/// Jobs. The server generates the selector from the job's uid, so that two jobs never select the
/// same pods.
/// </summary>
internal sealed class JobKind : KindDefinition<Job>
{
    private const int DefaultBackoffLimit = 6;

    public JobKind() : base("jobs")
    {
        Categories = ["all"];
        TracksGeneration = true;
        SubResources = [SubResource.Status("Job")];
        Selectable("status.successful", item => item.Status.Succeeded.ToString(CultureInfo.InvariantCulture));
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Status"), Column("Completions", description: "Succeeded pods of wanted pods."),
        Column("Duration", description: "The time that the job has taken."), Column("Age"),
        Column("Containers", priority: 1), Column("Images", priority: 1), Column("Selector", priority: 1),
    ];

    // In the template of a cron job these fields stay as they are: the job that is made from it gets the defaults.
    private static JobSpec DefaultSpec(JobSpec spec) => spec with
    {
        CompletionMode = spec.CompletionMode ?? CompletionMode.NonIndexed,
        Suspend = spec.Suspend ?? false,
        Completions = spec.Completions is null && spec.Parallelism is null ? 1 : spec.Completions,
        Parallelism = spec.Parallelism ?? 1,
        BackoffLimit = spec.BackoffLimit ?? (spec.BackoffLimitPerIndex is null ? DefaultBackoffLimit : int.MaxValue),
        PodReplacementPolicy = spec.PodReplacementPolicy
            ?? (spec.PodFailurePolicy is null ? PodReplacementPolicy.TerminatingOrFailed : PodReplacementPolicy.Failed),
        ManualSelector = spec.ManualSelector ?? false,
        Template = PodDefaults.Apply(spec.Template),
    };

    protected override Job Default(Job item)
    {
        var labels = item.Metadata.Labels.Count == 0 ? item.Spec.Template.Metadata.Labels : item.Metadata.Labels;
        return item with { Metadata = item.Metadata with { Labels = labels }, Spec = DefaultSpec(item.Spec) };
    }

    protected override Job Identify(Job item)
    {
        var spec = item.Spec;
        if (spec.ManualSelector == true) return item;
        var labels = spec.Template.Metadata.Labels
            .With(JobLabels.OldJobName, item.Name).With(JobLabels.JobName, item.Name)
            .With(JobLabels.OldControllerUid, item.Metadata.Uid).With(JobLabels.ControllerUid, item.Metadata.Uid);
        var selector = spec.Selector ?? new LabelSelector();
        // A job without labels of its own has those of its pods.
        var hasNone = item.Metadata.Labels.Count == 0 || ReferenceEquals(item.Metadata.Labels, spec.Template.Metadata.Labels);
        return item with
        {
            Metadata = hasNone ? item.Metadata with { Labels = labels } : item.Metadata,
            Spec = spec with
            {
                Selector = selector with { MatchLabels = selector.MatchLabels.With(JobLabels.ControllerUid, item.Metadata.Uid) },
                Template = spec.Template with { Metadata = spec.Template.Metadata with { Labels = labels } },
            },
        };
    }

    protected override void Validate(Job item, FieldErrors errors)
    {
        JobValidation.Validate(item.Spec, "spec", errors);
        if (LastHostName(item) is { } host && Names.Label(host) is not null)
        {
            errors.Invalid("metadata.name", item.Name,
                "with the highest index it must be a DNS label, because it is the host name of a pod");
        }
        if (item.Spec.Selector is null) errors.Required("spec.selector");
        StringMap labels = item.Spec.Template.Metadata.Labels;
        bool selectsOwnPods = LabelQuery.TryCompile(item.Spec.Selector, out var query) && query.Matches(labels);
        if (!selectsOwnPods) errors.Invalid("spec.template.metadata.labels", labels, "`selector` does not match template `labels`");
    }

    /// <summary>The host name of the pod with the highest index. Null if the job has no indexes.</summary>
    private static string? LastHostName(Job item)
    {
        int completions = item.Spec.Completions ?? 0;
        bool hasIndexes = item.Spec.CompletionMode == CompletionMode.Indexed && completions > 0;
        return hasIndexes ? $"{item.Name}-{Number(completions - 1)}" : null;
    }

    protected override void ValidateNew(Job item, FieldErrors errors)
    {
        var spec = item.Spec;
        if (spec.ManualSelector == true || spec.Selector is null) return;
        var generated = StringMap.Of((JobLabels.OldJobName, item.Name), (JobLabels.JobName, item.Name),
            (JobLabels.OldControllerUid, item.Metadata.Uid), (JobLabels.ControllerUid, item.Metadata.Uid));
        bool missesGenerated = LabelQuery.TryCompile(spec.Selector, out var query) && !query.Matches(generated);
        if (missesGenerated) errors.Invalid("spec.selector", spec.Selector, "`selector` not auto-generated");
    }

    protected override void ValidateChange(Job updated, Job current, FieldErrors errors)
    {
        var (next, old) = (updated.Spec, current.Spec);
        if (next.CompletionMode != CompletionMode.Indexed) errors.Immutable("spec", next, old, "completions");
        else if (next.Completions != old.Completions && next.Completions != next.Parallelism)
        {
            errors.Invalid("spec.completions", next.Completions, "can only be modified in tandem with spec.parallelism");
        }
        errors.Immutable("spec", next, old, "selector", "completionMode", "podFailurePolicy", "backoffLimitPerIndex", "managedBy",
            "successPolicy");
        var allowed = IsSuspendedWithoutPods(current) ? WithPlacementOf(next.Template, old.Template) : old.Template;
        if (!PodTemplates.GiveSamePods(next.Template, allowed)) errors.Invalid("spec.template", next.Template, "field is immutable");
    }

    protected override void ValidateStatus(Job item, FieldErrors errors) => JobStatusValidation.Validate(item, errors);

    protected override void ValidateStatusChange(Job updated, Job current, FieldErrors errors) =>
        JobStatusValidation.ValidateChange(updated, current, errors);

    protected override IEnumerable<string> SpecWarnings(Job item, bool isNew) =>
        [.. isNew ? PodWarnings.OfName(item.Name) : [], .. PodWarnings.Of(item.Spec.Template, "spec.template")];

    protected override void Fill(TableCells cells, Job item, Time now)
    {
        var (spec, status) = (item.Spec, item.Status);
        var wanted = spec.Completions is { } completions ? Number(completions)
            : spec.Parallelism is > 1 and { } parallelism ? $"1 of {Number(parallelism)}" : "1";
        cells.Text(item.Metadata.Name)
            .Text(StatusOf(item))
            .Text($"{Number(status.Succeeded)}/{wanted}")
            .Text(status.StartTime is null ? "" : HumanTime.Since(status.StartTime, status.CompletionTime ?? now))
            .Age(item, now)
            .Containers(spec.Template)
            .Selector(spec.Selector);
    }

    // While a job is suspended and has no pods, a queue controller may set its resources, node selector and similar fields.
    private static bool IsSuspendedWithoutPods(Job job)
    {
        if (job.Spec.Suspend != true) return false;
        bool hasNeverStarted = job.Status.StartTime is null;
        bool hasStoppedItsPods = job.Status.Active == 0 && Holds(job, JobConditionType.Suspended);
        return hasNeverStarted || hasStoppedItsPods;
    }

    private static IReadOnlyList<Container> WithResourcesOf(IReadOnlyList<Container> source, IReadOnlyList<Container> containers) =>
        source.Count == containers.Count
            ? [.. containers.Zip(source, (container, other) => container with { Resources = other.Resources })]
            : containers;

    private static PodTemplateSpec WithPlacementOf(PodTemplateSpec source, PodTemplateSpec template)
    {
        var affinity = (template.Spec.Affinity ?? new Affinity()) with { NodeAffinity = source.Spec.Affinity?.NodeAffinity };
        bool hasNoAffinity = source.Spec.Affinity is null && affinity == new Affinity();
        return new PodTemplateSpec
        {
            Metadata = template.Metadata with { Labels = source.Metadata.Labels, Annotations = source.Metadata.Annotations },
            Spec = template.Spec with
            {
                Affinity = hasNoAffinity ? null : affinity,
                NodeSelector = source.Spec.NodeSelector,
                Tolerations = source.Spec.Tolerations,
                SchedulingGates = source.Spec.SchedulingGates,
                Containers = WithResourcesOf(source.Spec.Containers, template.Spec.Containers),
                InitContainers = WithResourcesOf(source.Spec.InitContainers, template.Spec.InitContainers),
            },
        };
    }

    private static string StatusOf(Job item)
    {
        if (Holds(item, JobConditionType.Complete)) return "Complete";
        if (Holds(item, JobConditionType.Failed)) return "Failed";
        if (item.Metadata.DeletionTimestamp is not null) return "Terminating";
        if (Holds(item, JobConditionType.Suspended)) return "Suspended";
        return Holds(item, JobConditionType.FailureTarget) ? "FailureTarget"
            : Holds(item, JobConditionType.SuccessCriteriaMet) ? "SuccessCriteriaMet" : "Running";
    }

    private static bool Holds(Job item, string type) => JobStatusValidation.Holds(item.Status, type);

    private static string Number(int value) => value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>Labels on the pods of a job. The short names are older.</summary>
public static class JobLabels
{
    public const string JobName = "batch.kubernetes.io/job-name";
    public const string ControllerUid = "batch.kubernetes.io/controller-uid";
    public const string OldJobName = "job-name";
    public const string OldControllerUid = "controller-uid";

    /// <summary>Label and annotation with the completion index of a pod.</summary>
    public const string CompletionIndex = "batch.kubernetes.io/job-completion-index";

    /// <summary>Finalizer of a pod that the job's status does not count yet.</summary>
    public const string Tracking = "batch.kubernetes.io/job-tracking";
}
