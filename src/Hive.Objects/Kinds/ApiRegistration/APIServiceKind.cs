namespace Hive.Objects;

/// <summary>API services: which server answers requests for a version of an API group.</summary>
internal sealed class APIServiceKind : KindDefinition<APIService>
{
    public APIServiceKind() : base("apiservices")
    {
        Categories = ["api-extensions"];
        Namespaced = false;
        NeedsResourceVersionOnUpdate = true;
        SubResources = [SubResource.Status("APIService")];
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
        [Column("Name"), Column("Service", description: "The server. Local for Hive itself."),
            Column("Available", description: "Whether the server answers."), Column("Age")];

    /// <summary>The name ends with a dot for the core group.</summary>
    protected override string? NameProblem(string name) => Names.PathSegment(name);

    /// <summary>
    /// Versions that Hive serves itself are available. For those of other servers, a controller
    /// checks it.
    /// </summary>
    protected override APIService Initial(APIService item) => item.Spec.Service is not null ? base.Initial(item) : item with
    {
        Status = new APIServiceStatus
        {
            Conditions = [new APIServiceCondition { Type = APIServiceConditionType.Available, Status = ConditionStatus.True, Reason =
                "Local", Message = "Local APIServices are always available" }],
        },
    };

    protected override APIService Identify(APIService item) => item.Status.Conditions is not [var local] ? item : item with
    {
        Status = new APIServiceStatus { Conditions = [local with { LastTransitionTime = item.Metadata.CreationTimestamp }] },
    };

    protected override void Validate(APIService item, FieldErrors errors)
    {
        var spec = item.Spec;
        var expected = $"{spec.Version}.{spec.Group}";
        if (item.Metadata.Name.Length > 0 && item.Metadata.Name != expected)
        {
            errors.Invalid("metadata.name", item.Metadata.Name, $"must be `spec.version+\".\"+spec.group`: \"{expected}\"");
        }
        if (spec.GroupPriorityMinimum is < 1 or > 20_000)
        {
            errors.Invalid("spec.groupPriorityMinimum", spec.GroupPriorityMinimum, "must be positive and less than 20000");
        }
        if (spec.VersionPriority is < 1 or > 1000)
        {
            errors.Invalid("spec.versionPriority", spec.VersionPriority, "must be positive and less than 1000");
        }
        errors.Syntax("spec.version", spec.Version, Names.Rfc1035Label);
        if (spec.Version != "v1" || spec.Group.Length > 0) errors.Filled("spec.group", spec.Group, Names.Subdomain);
        errors.Between("spec.service.port", spec.Service?.Port, 1, ushort.MaxValue);
        if (spec.Service is null)
        {
            if (spec.InsecureSkipTLSVerify)
            {
                errors.Invalid("spec.insecureSkipTLSVerify", true, "local APIServices may not have insecureSkipTLSVerify");
            }
            if (!spec.CaBundle.IsEmpty)
            {
                errors.Invalid("spec.caBundle", $"{spec.CaBundle.Span.Length} bytes", "local APIServices may not have a caBundle");
            }
            return;
        }
        if (spec.Service.Namespace.Length == 0) errors.Required("spec.service.namespace");
        if (spec.Service.Name.Length == 0) errors.Required("spec.service.name");
        if (spec.InsecureSkipTLSVerify && !spec.CaBundle.IsEmpty)
        {
            errors.Invalid("spec.insecureSkipTLSVerify", true, "may not be true if caBundle is present");
        }
    }

    protected override void Fill(TableCells cells, APIService item, Time now)
    {
        var available = item.Status.Conditions.FirstOrDefault(condition => condition.Type == APIServiceConditionType.Available);
        cells.Text(item.Metadata.Name)
            .Text(item.Spec.Service is { } service ? $"{service.Namespace}/{service.Name}" : "Local")
            .Text(available is null ? "Unknown" : available.Status == ConditionStatus.True ? "True"
                : $"{available.Status} ({available.Reason})")
            .Age(item, now);
    }
}
