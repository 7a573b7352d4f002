using System.Globalization;
using Hive.Cel;

namespace Hive.Objects;

/// <summary>
/// The variables and functions that expressions of admission policies and webhooks can use.
/// </summary>
internal static class AdmissionExpressions
{
    private static readonly CelType Request = CelType.Object("kubernetes.AdmissionRequest", Fields(
        ("kind", Names("GroupVersionKind", "group", "version", "kind")),
        ("resource", Names("GroupVersionResource", "group", "version", "resource")),
        ("requestKind", Names("GroupVersionKind", "group", "version", "kind")),
        ("requestResource", Names("GroupVersionResource", "group", "version", "resource")),
        ("subResource", CelType.String),
        ("requestSubResource", CelType.String),
        ("name", CelType.String),
        ("namespace", CelType.String),
        ("operation", CelType.String),
        ("userInfo", CelType.Object("kubernetes.UserInfo", Fields(
            ("username", CelType.String), ("uid", CelType.String), ("groups", CelType.ListOf(CelType.String)),
            ("extra", CelType.MapOf(CelType.String, CelType.ListOf(CelType.String)))))),
        ("dryRun", CelType.Bool),
        ("options", CelType.Dyn)));

    /// <summary>The environment of match conditions of webhooks.</summary>
    public static CelEnvironment Webhook { get; } = KubernetesFunctions.Environment.With(AuthorizerFunctions.Declarations).With(
        KeyValuePair.Create("object", CelType.Dyn), KeyValuePair.Create("oldObject", CelType.Dyn), KeyValuePair.Create("request", Request));

    /// <summary>The environment of an admission policy, without its variables.</summary>
    public static CelEnvironment Policy(bool hasParameters)
    {
        var environment = Webhook.With(KeyValuePair.Create("namespaceObject", CelType.Dyn));
        return hasParameters ? environment.With(KeyValuePair.Create("params", CelType.Dyn)) : environment;
    }

    /// <summary>
    /// Compiles an expression. Returns null and adds an error if it cannot be compiled or has
    /// another type. An expression that only Kubernetes refuses adds an error too, but is returned.
    /// </summary>
    public static CelProgram? Compile(CelEnvironment environment, string expression, CelType type, string field, FieldErrors errors)
    {
        if (expression.Trim().Length == 0)
        {
            errors.Required(field);
            return null;
        }
        var program = environment.Compile(expression, type, out var error);
        error = program?.Objection ?? error;
        if (error.Length > 0)
        {
            errors.Invalid(field, expression, error.StartsWith("must evaluate", StringComparison.Ordinal)
                ? error
                : $"compilation failed: {error}");
        }
        return program;
    }

    /// <summary>Compiles the match conditions of a policy or a webhook.</summary>
    public static IReadOnlyList<NamedProgram> Conditions(
        IReadOnlyList<MatchCondition> conditions, CelEnvironment environment, string field, FieldErrors errors)
    {
        var programs = new List<NamedProgram>();
        foreach (var condition in conditions)
        {
            var at = string.Create(CultureInfo.InvariantCulture, $"{field}[{programs.Count}]");
            if (condition.Name.Length == 0) errors.Required($"{at}.name");
            else if (programs.Exists(other => other.Name == condition.Name)) errors.Duplicate($"{at}.name", condition.Name);
            programs.Add(new NamedProgram(condition.Name,
                Compile(environment, condition.Expression, CelType.Bool, $"{at}.expression", errors)));
        }
        return programs;
    }

    private static SortedDictionary<string, CelType> Fields(params (string Name, CelType Type)[] fields)
    {
        var result = new SortedDictionary<string, CelType>(StringComparer.Ordinal);
        foreach (var (name, type) in fields) result[name] = type;
        return result;
    }

    private static CelType Names(string type, params string[] fields) =>
        CelType.Object($"kubernetes.{type}", Fields([.. fields.Select(field => (field, CelType.String))]));
}

/// <summary>A compiled expression with its name.</summary>
/// <param name="Program">Null if the expression cannot be compiled. Such expressions can be in the
/// store from a time when they were not checked.</param>
public sealed record NamedProgram(string Name, CelProgram? Program);

/// <summary>The compiled expressions of an admission policy.</summary>
public sealed class PolicyExpressions
{
    /// <param name="Source">The rule as the user wrote it.</param>
    public sealed record Rule(Validation Source, CelProgram? Program, CelProgram? Message);

    private PolicyExpressions(ValidatingAdmissionPolicySpec spec, FieldErrors errors)
    {
        var environment = AdmissionExpressions.Policy(spec.ParamKind is not null);
        Conditions = AdmissionExpressions.Conditions(spec.MatchConditions, environment, "spec.matchConditions", errors);
        (Variables, environment) = CompileVariables(spec.Variables, environment, errors);
        Validations = [.. spec.Validations.Select(
            (validation, index) => Read(validation,
                string.Create(CultureInfo.InvariantCulture, $"spec.validations[{index}]"), environment, errors))];
        AuditAnnotations = [.. spec.AuditAnnotations.Select(
            (annotation, index) => new NamedProgram(annotation.Key, AuditValue(annotation.ValueExpression,
                string.Create(CultureInfo.InvariantCulture, $"spec.auditAnnotations[{index}].valueExpression"), environment, errors)))];
    }

    public IReadOnlyList<NamedProgram> Conditions { get; }

    public IReadOnlyList<NamedProgram> Variables { get; }

    public IReadOnlyList<Rule> Validations { get; }

    public IReadOnlyList<NamedProgram> AuditAnnotations { get; }

    public bool UsesAuthorizer => Conditions.Concat(Variables).Concat(AuditAnnotations).Select(named => named.Program)
        .Concat(Validations.Select(rule => rule.Program)).Any(AuthorizerFunctions.AreUsedBy);

    /// <summary>Compiles the variables of a policy, and returns the environment that has them.</summary>
    internal static (IReadOnlyList<NamedProgram>, CelEnvironment) CompileVariables(
        IReadOnlyList<Variable> sources, CelEnvironment environment, FieldErrors errors)
    {
        var (types, variables) = (new SortedDictionary<string, CelType>(StringComparer.Ordinal), new List<NamedProgram>());
        foreach (var variable in sources)
        {
            // A variable can use the variables before it.
            var at = string.Create(CultureInfo.InvariantCulture, $"spec.variables[{variables.Count}]");
            var program = AdmissionExpressions.Compile(With(environment, types), variable.Expression, CelType.Dyn,
                $"{at}.expression", errors);
            if (!types.TryAdd(variable.Name, Declared(program?.Type))) errors.Duplicate($"{at}.name", variable.Name);
            if (variable.Name.Length > 0 && !FieldNames.IsIdentifier(variable.Name))
            {
                errors.Invalid($"{at}.name", variable.Name, "name is not a valid CEL identifier");
            }
            variables.Add(new NamedProgram(variable.Name, program));
        }
        return (variables, With(environment, types));
    }

    /// <summary>Kubernetes remembers the type of a variable only if it is a simple value, a list or a map.</summary>
    private static CelType Declared(CelType? type) => type?.Kind switch
    {
        null or CelTypeKind.Object or CelTypeKind.Opaque or CelTypeKind.Optional or CelTypeKind.Type => CelType.Dyn,
        CelTypeKind.List => CelType.ListOf(Declared(type.Parameters[0])),
        CelTypeKind.Map => CelType.MapOf(Declared(type.Parameters[0]), Declared(type.Parameters[1])),
        _ => type,
    };

    public static PolicyExpressions Of(ValidatingAdmissionPolicySpec spec) => Of(spec, new FieldErrors());

    internal static PolicyExpressions Of(ValidatingAdmissionPolicySpec spec, FieldErrors errors) => new(spec, errors);

    private static CelProgram? AuditValue(string expression, string field, CelEnvironment environment, FieldErrors errors)
    {
        var program = AdmissionExpressions.Compile(environment, expression, CelType.Dyn, field, errors);
        if (program?.Type is { Kind: not (CelTypeKind.String or CelTypeKind.Null) } type)
        {
            errors.Invalid(field, expression, $"must evaluate to one of [string null_type] but got {type}");
        }
        return program;
    }

    private static Rule Read(Validation validation, string at, CelEnvironment environment, FieldErrors errors)
    {
        var program = AdmissionExpressions.Compile(environment, validation.Expression, CelType.Bool, $"{at}.expression", errors);
        var text = validation.Message.Trim();
        if (text.Contains('\n')) errors.Invalid($"{at}.message", validation.Message, "message must not contain line breaks");
        if (text.Length == 0 && validation.Message.Length > 0)
        {
            errors.Invalid($"{at}.message", validation.Message, "message must be non-empty if specified");
        }
        var message = validation.MessageExpression.Length == 0
            ? null
            : AdmissionExpressions.Compile(environment, validation.MessageExpression, CelType.String, $"{at}.messageExpression", errors);
        if (AuthorizerFunctions.AreUsedBy(message))
        {
            errors.Invalid($"{at}.messageExpression", validation.MessageExpression, "undeclared reference to 'authorizer'");
        }
        return new Rule(validation, program, message);
    }

    private static CelEnvironment With(CelEnvironment environment, SortedDictionary<string, CelType> variables) =>
        environment.With(KeyValuePair.Create("variables",
            CelType.Object("kubernetes.variables", new SortedDictionary<string, CelType>(variables, StringComparer.Ordinal))));
}

/// <summary>Compiles the match conditions of a webhook.</summary>
public static class WebhookConditions
{
    public static IReadOnlyList<NamedProgram> Compile(IReadOnlyList<MatchCondition> conditions) =>
        Compile(conditions, "", new FieldErrors());

    internal static IReadOnlyList<NamedProgram> Compile(IReadOnlyList<MatchCondition> conditions, string field, FieldErrors errors) =>
        AdmissionExpressions.Conditions(conditions, AdmissionExpressions.Webhook, field, errors);
}
