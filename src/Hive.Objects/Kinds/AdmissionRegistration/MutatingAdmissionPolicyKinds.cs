namespace Hive.Objects;

/// <summary>Policies that change objects before they are stored.</summary>
internal sealed class MutatingAdmissionPolicyKind : KindDefinition<MutatingAdmissionPolicy>
{
    public MutatingAdmissionPolicyKind() : base("mutatingadmissionpolicies")
    {
        Categories = ["api-extensions"];
        Namespaced = false;
        TracksGeneration = true;
        NeedsResourceVersionOnUpdate = true;
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"),
        Column("Mutations", "integer", description: "The number of changes."),
        Column("ParamKind", description: "The kind of the parameters."),
        Column("Age"),
    ];

    protected override MutatingAdmissionPolicy Default(MutatingAdmissionPolicy item) =>
        item with { Spec = item.Spec with { MatchConstraints = PolicyParts.WithSelectors(item.Spec.MatchConstraints) } };

    protected override void Validate(MutatingAdmissionPolicy item, FieldErrors errors)
    {
        MutatingAdmissionPolicySpec spec = item.Spec;
        PolicyParts.ValidatePolicy(spec.MatchConstraints, spec.MatchConditions, spec.ParamKind, errors);
        RefuseDeletions(spec.MatchConstraints, "spec.matchConstraints", errors);
        if (spec.Mutations.Count == 0) errors.Required("spec.mutations", "mutations must contain at least one item");
        errors.Filled("spec.reinvocationPolicy", spec.ReinvocationPolicy);
        MutationExpressions.Of(spec, errors);
    }

    /// <summary>A deletion has no object that a policy could change.</summary>
    internal static void RefuseDeletions(MatchResources? match, string path, FieldErrors errors)
    {
        if (match is null || !match.ResourceRules.Any(rule => rule.Operations.Contains(OperationType.DELETE))) return;
        errors.OneOf($"{path}.resourceRules.operations", OperationType.DELETE,
            OperationType.All, OperationType.CONNECT, OperationType.CREATE, OperationType.UPDATE);
    }

    protected override void Fill(TableCells cells, MutatingAdmissionPolicy item, Time now) =>
        cells.Text(item.Name).Number(item.Spec.Mutations.Count).Text(PolicyParts.Show(item.Spec.ParamKind)).Age(item, now);
}

/// <summary>Bindings, which say where a mutating policy applies and with which parameters.</summary>
internal sealed class MutatingAdmissionPolicyBindingKind : KindDefinition<MutatingAdmissionPolicyBinding>
{
    public MutatingAdmissionPolicyBindingKind() : base("mutatingadmissionpolicybindings")
    {
        Categories = ["api-extensions"];
        Namespaced = false;
        TracksGeneration = true;
        NeedsResourceVersionOnUpdate = true;
    }

    public override IReadOnlyList<TableColumnDefinition> Columns { get; } =
    [
        Column("Name"),
        Column("PolicyName", description: "The policy."),
        Column("ParamRef", description: "The parameters."),
        Column("Age"),
    ];

    protected override MutatingAdmissionPolicyBinding Default(MutatingAdmissionPolicyBinding item) =>
        item with { Spec = item.Spec with { MatchResources = PolicyParts.WithSelectors(item.Spec.MatchResources) } };

    protected override void Validate(MutatingAdmissionPolicyBinding item, FieldErrors errors)
    {
        PolicyParts.ValidateBinding(item.Spec.PolicyName, item.Spec.MatchResources, item.Spec.ParamRef, errors);
        MutatingAdmissionPolicyKind.RefuseDeletions(item.Spec.MatchResources, "spec.matchResources", errors);
    }

    protected override void Fill(TableCells cells, MutatingAdmissionPolicyBinding item, Time now) =>
        cells.Text(item.Name).Text(item.Spec.PolicyName).Text(PolicyParts.Show(item.Spec.ParamRef)).Age(item, now);
}
