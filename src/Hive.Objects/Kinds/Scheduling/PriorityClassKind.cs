namespace Hive.Objects;

/// <summary>Priority classes. The two highest ones are reserved for the system.</summary>
internal sealed class PriorityClassKind : KindDefinition<PriorityClass>
{
    private const int HighestUserPriority = 1_000_000_000;
    private const string SystemPrefix = "system-";

    public PriorityClassKind() : base("priorityclasses")
    {
        ShortNames = ["pc"];
        Namespaced = false;
        TracksGeneration = true;
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"), Column("Value", "integer", description: "The priority."),
        Column("Global-Default", "boolean", description: "Whether pods without a class get this one."), Column("Age"),
        Column("PreemptionPolicy", description: "Whether pods of the class may displace others."),
    ];

    protected override bool IsNewGeneration(PriorityClass updated, PriorityClass current) => false;

    protected override void Validate(PriorityClass item, FieldErrors errors)
    {
        if (item.Metadata.Name.StartsWith(SystemPrefix, StringComparison.Ordinal))
        {
            if (!SystemPriorities.All.TryGetValue(item.Metadata.Name, out var value) || value != item.Value || item.GlobalDefault)
            {
                errors.Forbidden("metadata.name", $"priority class names with '{SystemPrefix}' prefix are reserved for system use only");
            }
        }
        else if (item.Value > HighestUserPriority)
        {
            errors.Forbidden("value", $"maximum allowed value of a user defined priority is {HighestUserPriority}");
        }
    }

    protected override void ValidateChange(PriorityClass updated, PriorityClass current, FieldErrors errors)
    {
        if (updated.Value != current.Value) errors.Invalid("value", updated.Value, "field is immutable");
        if (updated.PreemptionPolicy != current.PreemptionPolicy)
        {
            errors.Invalid("preemptionPolicy", updated.PreemptionPolicy, "field is immutable");
        }
    }

    protected override void Fill(TableCells cells, PriorityClass item, Time now) =>
        cells.Text(item.Metadata.Name).Number(item.Value).Boolean(item.GlobalDefault).Age(item, now)
            .TextOr(item.PreemptionPolicy, PreemptionPolicy.PreemptLowerPriority);
}
