namespace Hive.Objects;

/// <summary>
/// Cron jobs. Their names must be shorter than those of other objects, because the controller adds
/// a time to the names of their jobs.
/// </summary>
internal sealed class CronJobKind : KindDefinition<CronJob>
{
    private const int NameLength = 52;

    public CronJobKind() : base("cronjobs")
    {
        ShortNames = ["cj"];
        Categories = ["all"];
        TracksGeneration = true;
        SubResources = [SubResource.Status("CronJob")];
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Schedule", description: "When jobs are created."),
        Column("Timezone", description: "The time zone of the schedule."), Column("Suspend", "boolean"),
        Column("Active", "integer", description: "Running jobs."),
        Column("Last Schedule", description: "The time since the last job was created."), Column("Age"),
        Column("Containers", priority: 1), Column("Images", priority: 1), Column("Selector", priority: 1),
    ];

    protected override string? NameProblem(string name) =>
        name.Length > NameLength ? $"must be no more than {NameLength} characters" : base.NameProblem(name);

    protected override CronJob Default(CronJob item)
    {
        var job = item.Spec.JobTemplate;
        return item with
        {
            Spec = item.Spec with { JobTemplate = job with { Spec = job.Spec with { Template = PodDefaults.Apply(job.Spec.Template) } } },
        };
    }

    protected override void Validate(CronJob item, FieldErrors errors)
    {
        if (item.Spec.Schedule.Length > 0 && CronSchedule.Problem(item.Spec.Schedule) is { } bad)
        {
            errors.Invalid("spec.schedule", item.Spec.Schedule, bad);
        }
        if (item.Spec.TimeZone is { } zone)
        {
            if (zone.Length == 0) errors.Invalid("spec.timeZone", zone, "must be nil or non-empty string");
            else if (zone.Equals("local", StringComparison.OrdinalIgnoreCase))
            {
                errors.Invalid("spec.timeZone", zone,
                    "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones");
            }
            else if (!CronSchedule.IsZone(zone)) errors.Invalid("spec.timeZone", zone, $"unknown time zone {zone}");
        }
        var template = item.Spec.JobTemplate.Spec;
        JobValidation.Validate(template, "spec.jobTemplate.spec", errors);
        if (template.Selector is not null)
        {
            errors.Invalid("spec.jobTemplate.spec.selector", template.Selector, "`selector` will be auto-generated");
        }
        if (template.ManualSelector == true) errors.NotSupported("spec.jobTemplate.spec.manualSelector", "true", ["nil", "false"]);
    }

    protected override IEnumerable<string> SpecWarnings(CronJob item, bool isNew) =>
    [
        .. isNew ? PodWarnings.OfName(item.Name) : [],
        .. PodWarnings.Of(item.Spec.JobTemplate.Spec.Template, "spec.jobTemplate.spec.template"),
    ];

    // The column Suspend has type boolean but its cells are strings, as in Kubernetes; clients rely on both.
    protected override void Fill(TableCells cells, CronJob item, Time now) =>
        cells.Text(item.Metadata.Name)
            .Text(item.Spec.Schedule)
            .TextOr(item.Spec.TimeZone, "<none>")
            .Text(item.Spec.Suspend switch { true => "True", false => "False", null => "<unset>" })
            .Number(item.Status.Active.Count)
            .Text(item.Status.LastScheduleTime is null ? "<none>" : HumanTime.Since(item.Status.LastScheduleTime, now))
            .Age(item, now)
            .Containers(item.Spec.JobTemplate.Spec.Template)
            .Selector(item.Spec.JobTemplate.Spec.Selector);
}
