namespace Hive.Objects;

/// <summary>Policies with rules that objects must meet to be stored.</summary>
internal sealed class ValidatingAdmissionPolicyKind : KindDefinition<ValidatingAdmissionPolicy>
{
    public ValidatingAdmissionPolicyKind() : base("validatingadmissionpolicies")
    {
        Categories = ["api-extensions"];
        Namespaced = false;
        TracksGeneration = true;
        NeedsResourceVersionOnUpdate = true;
        SubResources = [SubResource.Status("ValidatingAdmissionPolicy")];
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
        [Column("Name"), Column("Validations", "integer", description: "The number of rules."),
            Column("ParamKind", description: "The kind of the parameters."), Column("Age")];

    protected override ValidatingAdmissionPolicy Default(ValidatingAdmissionPolicy item) =>
        item.Spec.MatchConstraints is { } match ? item with { Spec = item.Spec with { MatchConstraints = WithSelectors(match) } } : item;

    /// <summary>An empty selector matches every object.</summary>
    internal static MatchResources WithSelectors(MatchResources match) =>
        match with
        {
            NamespaceSelector = match.NamespaceSelector ?? new LabelSelector(),
            ObjectSelector =
            match.ObjectSelector ?? new LabelSelector()
        };

    protected override void Validate(ValidatingAdmissionPolicy item, FieldErrors errors)
    {
        var spec = item.Spec;
        if (spec.Validations.Count + spec.AuditAnnotations.Count == 0)
        {
            errors.Required("spec.validations", "validations or auditAnnotations must contain at least one item");
            errors.Required("spec.auditAnnotations", "validations or auditAnnotations must contain at least one item");
        }
        if (spec.MatchConstraints is null) errors.Required("spec.matchConstraints");
        else if (spec.MatchConstraints.ResourceRules.Count == 0) errors.Required("spec.matchConstraints.resourceRules");
        if (spec.MatchConstraints is { } match) MatchValidation.Validate(match, "spec.matchConstraints", errors);
        MatchValidation.Conditions(spec.MatchConditions, "spec.matchConditions", errors);
        if (spec.ParamKind is { } parameters) ParameterKind(parameters, errors);
        foreach (var (rule, at) in spec.Validations.At("spec.validations"))
        {
            errors.OneOf($"{at}.reason", rule.Reason, "Forbidden", "Invalid", "RequestEntityTooLarge");
        }
        errors.Unique("spec.auditAnnotations", spec.AuditAnnotations, note => note.Key, ".key");
        foreach (var (note, at) in spec.AuditAnnotations.At("spec.auditAnnotations"))
        {
            errors.Syntax($"{at}.key", $"{item.Name}/{note.Key}", Names.QualifiedName);
        }
        PolicyExpressions.Of(spec, errors);
    }

    private static void ParameterKind(ParamKind kind, FieldErrors errors)
    {
        errors.Filled("spec.paramKind.kind", kind.Kind, name => Names.Rfc1035Label(name.ToLowerInvariant()));
        errors.Filled("spec.paramKind.apiVersion", kind.ApiVersion, text => text.Split('/', 2) is [var group, var version]
            ? (group.Length == 0 ? null : Names.Subdomain(group)) ?? Names.Rfc1035Label(version)
            : Names.Rfc1035Label(text));
    }

    protected override void Fill(TableCells cells, ValidatingAdmissionPolicy item, Time now) =>
        cells.Text(item.Metadata.Name).Number(item.Spec.Validations.Count)
            .Text(item.Spec.ParamKind is { } kind ? $"{kind.ApiVersion}/{kind.Kind}" : "<unset>").Age(item, now);
}

/// <summary>Bindings, which say where an admission policy applies and with which parameters.</summary>
internal sealed class ValidatingAdmissionPolicyBindingKind : KindDefinition<ValidatingAdmissionPolicyBinding>
{
    public ValidatingAdmissionPolicyBindingKind() : base("validatingadmissionpolicybindings")
    {
        Categories = ["api-extensions"];
        Namespaced = false;
        TracksGeneration = true;
        NeedsResourceVersionOnUpdate = true;
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } = [Column("Name"),
        Column("PolicyName", description: "The policy."), Column("ParamRef", description: "The parameters."), Column("Age")];

    protected override ValidatingAdmissionPolicyBinding Default(ValidatingAdmissionPolicyBinding item) =>
        item.Spec.MatchResources is { } match ? item
            with
        { Spec = item.Spec with { MatchResources = ValidatingAdmissionPolicyKind.WithSelectors(match) } } : item;

    protected override void Validate(ValidatingAdmissionPolicyBinding item, FieldErrors errors)
    {
        if (item.Spec.PolicyName.Length == 0) errors.Required("spec.policyName");
        if (item.Spec.MatchResources is { } match) MatchValidation.Validate(match, "spec.matchResources", errors);
        errors.Optional("spec.paramRef.name", item.Spec.ParamRef?.Name, Names.PathSegment);
        errors.Unique("spec.validationActions", item.Spec.ValidationActions, action => action);
        if (item.Spec.ValidationActions.Count == 0) errors.Required("spec.validationActions", "at least one validation action is required");
        if (item.Spec.ValidationActions.Contains(ValidationAction.Deny) && item.Spec.ValidationActions.Contains(ValidationAction.Warn))
        {
            errors.Invalid("spec.validationActions", item.Spec.ValidationActions,
                "must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)");
        }
        if (item.Spec.ParamRef is { } reference && reference.Name.Length > 0 == (reference.Selector is not null))
        {
            errors.Required("spec.paramRef", "one of name or selector must be specified");
        }
    }

    protected override void Fill(TableCells cells, ValidatingAdmissionPolicyBinding item, Time now)
    {
        var text = item.Spec.ParamRef switch
        {
            { Name.Length: > 0 } named => $"{(named.Namespace.Length > 0 ? named.Namespace : "*")}/{named.Name}",
            { Selector: { } selector } when LabelQuery.TryCompile(selector, out var query) => query.ToString() is { Length: > 0 } labels
                ? labels
                : "*",
            _ => "<unset>",
        };
        cells.Text(item.Metadata.Name).Text(item.Spec.PolicyName).Text(text).Age(item, now);
    }
}
