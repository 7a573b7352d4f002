namespace Hive.Objects;

/// <summary>Defaults, rules and table cells that validating and mutating policies share.</summary>
internal static class PolicyParts
{
    private const string Unset = "<unset>";

    /// <summary>An empty selector matches every object.</summary>
    public static MatchResources? WithSelectors(MatchResources? match) => match is null ? null : match with
    {
        NamespaceSelector = match.NamespaceSelector ?? new LabelSelector(),
        ObjectSelector = match.ObjectSelector ?? new LabelSelector(),
    };

    public static void ValidatePolicy(MatchResources? match, IReadOnlyList<MatchCondition> conditions, ParamKind? kind, FieldErrors errors)
    {
        if (match is null) errors.Required("spec.matchConstraints");
        else if (match.ResourceRules.Count == 0) errors.Required("spec.matchConstraints.resourceRules");
        if (match is not null) MatchValidation.Validate(match, "spec.matchConstraints", errors);
        MatchValidation.Conditions(conditions, "spec.matchConditions", errors);
        if (kind is null) return;
        errors.Filled("spec.paramKind.kind", kind.Kind, name => Names.Rfc1035Label(name.ToLowerInvariant()));
        errors.Filled("spec.paramKind.apiVersion", kind.ApiVersion, ApiVersionProblem);
    }

    public static void ValidateBinding(string policy, MatchResources? match, ParamRef? reference, FieldErrors errors)
    {
        if (policy.Length == 0) errors.Required("spec.policyName");
        if (match is not null) MatchValidation.Validate(match, "spec.matchResources", errors);
        if (reference is null) return;
        errors.Optional("spec.paramRef.name", reference.Name, Names.PathSegment);
        bool hasName = reference.Name.Length > 0;
        bool hasSelector = reference.Selector is not null;
        if (hasName == hasSelector) errors.Required("spec.paramRef", "one of name or selector must be specified");
    }

    public static string Show(ParamKind? kind) => kind is null ? Unset : $"{kind.ApiVersion}/{kind.Kind}";

    public static string Show(ParamRef? reference) => reference switch
    {
        { Name.Length: > 0 } => $"{OrAll(reference.Namespace)}/{reference.Name}",
        { Selector: { } selector } when LabelQuery.TryCompile(selector, out var query) => OrAll(query.ToString()),
        _ => Unset,
    };

    private static string OrAll(string text) => text.Length > 0 ? text : "*";

    private static string? ApiVersionProblem(string text) => text.Split('/', 2) is [var group, var version]
        ? (group.Length == 0 ? null : Names.Subdomain(group)) ?? Names.Rfc1035Label(version)
        : Names.Rfc1035Label(text);
}
