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
        item with { Spec = item.Spec with { MatchConstraints = PolicyParts.WithSelectors(item.Spec.MatchConstraints) } };

    protected override void Validate(ValidatingAdmissionPolicy item, FieldErrors errors)
    {
        var spec = item.Spec;
        if (spec.Validations.Count + spec.AuditAnnotations.Count == 0)
        {
            errors.Required("spec.validations", "validations or auditAnnotations must contain at least one item");
            errors.Required("spec.auditAnnotations", "validations or auditAnnotations must contain at least one item");
        }
        PolicyParts.ValidatePolicy(spec.MatchConstraints, spec.MatchConditions, spec.ParamKind, errors);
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

    protected override void Fill(TableCells cells, ValidatingAdmissionPolicy item, Time now) =>
        cells.Text(item.Metadata.Name).Number(item.Spec.Validations.Count)
            .Text(PolicyParts.Show(item.Spec.ParamKind)).Age(item, now);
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
        item with { Spec = item.Spec with { MatchResources = PolicyParts.WithSelectors(item.Spec.MatchResources) } };

    protected override void Validate(ValidatingAdmissionPolicyBinding item, FieldErrors errors)
    {
        PolicyParts.ValidateBinding(item.Spec.PolicyName, item.Spec.MatchResources, item.Spec.ParamRef, errors);
        errors.Unique("spec.validationActions", item.Spec.ValidationActions, action => action);
        if (item.Spec.ValidationActions.Count == 0) errors.Required("spec.validationActions", "at least one validation action is required");
        if (item.Spec.ValidationActions.Contains(ValidationAction.Deny) && item.Spec.ValidationActions.Contains(ValidationAction.Warn))
        {
            errors.Invalid("spec.validationActions", item.Spec.ValidationActions,
                "must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)");
        }
    }

    protected override void Fill(TableCells cells, ValidatingAdmissionPolicyBinding item, Time now) =>
        cells.Text(item.Metadata.Name).Text(item.Spec.PolicyName).Text(PolicyParts.Show(item.Spec.ParamRef)).Age(item, now);
}
