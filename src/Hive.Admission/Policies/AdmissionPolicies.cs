using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Hive.Cel;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Admission;

/// <summary>
/// Enforces ValidatingAdmissionPolicies that have a binding. Policies do not apply to policies
/// themselves, so that a wrong one can always be removed.
/// </summary>
public sealed class AdmissionPolicies : IAdmissionRule
{
    /// <summary>Maximum length of a message from an expression.</summary>
    private const int MessageLength = 5 * 1024;

    /// <summary>Caches compiled policies.</summary>
    private static readonly ConditionalWeakTable<ValidatingAdmissionPolicySpec, PolicyExpressions> Known = [];

    private sealed record Denial(string Message, string Reason = "");

    public Status? Admit(AdmissionCall call)
    {
        if (call.IsShown || call.Kind.Group == "admissionregistration.k8s.io") return null;
        ValidatingAdmissionPolicyBinding[] bindings = [.. call.Cluster.All<ValidatingAdmissionPolicyBinding>()];
        foreach (var named in bindings.GroupBy(binding => binding.Spec.PolicyName, StringComparer.Ordinal))
        {
            if (call.Cluster.Find<ValidatingAdmissionPolicy>("", named.Key) is not { } policy
                || Matching(call, policy.Spec.MatchConstraints) is not { } kind)
            {
                continue;
            }
            foreach (ValidatingAdmissionPolicyBinding binding in named)
            {
                if (binding.Spec.MatchResources is { } narrower && Matching(call, narrower) is null) continue;
                if (call.Rights is null && Known.GetValue(policy.Spec, PolicyExpressions.Of).UsesAuthorizer)
                {
                    call.AwaitsRights = true;
                    continue;
                }
                foreach (Denial denial in Judge(call, policy, binding, kind))
                {
                    if (binding.Spec.ValidationActions.Contains(ValidationAction.Warn))
                    {
                        call.Warnings.Add(
                            $"Validation failed for ValidatingAdmissionPolicy '{named.Key}' with binding '{binding.Metadata.Name}': {denial.Message}");
                    }
                    if (binding.Spec.ValidationActions.Contains(ValidationAction.Audit)) Record(call, policy, binding, denial);
                    if (binding.Spec.ValidationActions.Contains(ValidationAction.Deny))
                    {
                        return Refused(call,
                            $"ValidatingAdmissionPolicy '{named.Key}' with binding '{binding.Metadata.Name}' denied request: {denial.Message}", denial.Reason);
                    }
                }
            }
        }
        return null;
    }

    /// <summary>Adds a failure to the audit log, in Kubernetes' format.</summary>
    private static void Record(
        AdmissionCall call, ValidatingAdmissionPolicy policy, ValidatingAdmissionPolicyBinding binding, Denial denial)
    {
        const string Key = "validation.policy.admission.k8s.io/validation_failure";
        JsonArray all = call.Annotations.TryGetValue(Key, out string? before) ? (JsonArray)DeepJson.Parse(before)! : [];
        all.Add((JsonNode)new JsonObject
        {
            ["message"] = denial.Message,
            ["policy"] = policy.Metadata.Name,
            ["binding"] = binding.Metadata.Name,
            ["validationActions"] = new JsonArray([.. binding.Spec.ValidationActions.Select(action => (JsonNode)action)]),
        });
        call.Annotations[Key] = all.ToJsonString();
    }

    private static Status Refused(AdmissionCall call, string message, string reason)
    {
        (int code, string known) = reason switch
        {
            StatusReason.Forbidden => (403, reason),
            StatusReason.Unauthorized => (401, reason),
            StatusReason.RequestEntityTooLarge => (413, reason),
            _ => (422, StatusReason.Invalid),
        };
        return AdmissionErrors.Forbidden(call, message, new StatusCause { Message = message }) with { Code = code, Reason = known };
    }

    /// <summary>The versions in which policies want to see the write.</summary>
    internal static IEnumerable<KindDefinition> VersionsFor(AdmissionCall call) => call.Cluster.All<ValidatingAdmissionPolicyBinding>()
        .Select(binding => call.Cluster.Find<ValidatingAdmissionPolicy>("", binding.Spec.PolicyName))
        .Select(policy => policy is null ? null : Matching(call, policy.Spec.MatchConstraints)).OfType<KindDefinition>();

    private static KindDefinition? Matching(AdmissionCall call, MatchResources? match)
    {
        if (match is null || !RequestMatching.Selects(call, match.NamespaceSelector, match.ObjectSelector)) return null;
        if (RequestMatching.Matching(call, match.ExcludeResourceRules, match.MatchPolicy) is not null) return null;
        return match.ResourceRules.Count == 0 ? call.Kind : RequestMatching.Matching(call, match.ResourceRules, match.MatchPolicy);
    }

    private static IEnumerable<Denial> Judge(
        AdmissionCall call, ValidatingAdmissionPolicy policy, ValidatingAdmissionPolicyBinding binding, KindDefinition kind)
    {
        // If the policy cannot be evaluated, the request is refused, unless the policy says otherwise.
        bool fails = policy.Spec.FailurePolicy != FailurePolicyType.Ignore;
        if (Parameters(call, policy.Spec.ParamKind, binding.Spec.ParamRef, out string wrong) is not { } parameters)
        {
            return fails ? [new Denial($"failed to configure binding: {wrong}")] : [];
        }
        return parameters.SelectMany(parameter => Judge(call, policy, kind, parameter)).Where(denial => fails || !denial.IsError)
            .Select(denial => denial.Denial);
    }

    private static IEnumerable<(Denial Denial, bool IsError)> Judge(
        AdmissionCall call, ValidatingAdmissionPolicy policy, KindDefinition kind, HiveObject? parameter)
    {
        PolicyExpressions expressions = Known.GetValue(policy.Spec, PolicyExpressions.Of);
        var budget = new CelBudget(CelProgram.ObjectUnits);
        Namespace? space = call.Kind.Namespaced ? call.Cluster.Find<Namespace>("", call.New.Metadata.Namespace) : null;
        (string, object?)[] known =
        [
            .. AdmissionRequests.Variables(call, kind),
            ("namespaceObject", space is null ? null : JsonValues.Of(HiveJson.ToNode(space))),
            ("params", parameter is null ? null : JsonValues.Of(HiveJson.ToNode(parameter))),
        ];
        if (!AdmissionRequests.Meets(expressions.Conditions, new CelVariables(known), budget, out string error)) yield break;
        if (error.Length > 0)
        {
            yield return (new Denial(error), true);
            yield break;
        }
        var variables = new CelVariables([.. known, ("variables", new PolicyVariables(expressions.Variables, known, budget))]);
        foreach (PolicyExpressions.Rule rule in expressions.Validations)
        {
            object? result = rule.Program?.Evaluate(variables, budget) ?? new CelError("the expression cannot be read");
            if (result is CelError failed)
            {
                yield return (new Denial($"expression '{rule.Source.Expression}' resulted in error: {failed.Message}"), true);
            }
            else if (result is not true) yield return (new Denial(MessageOf(rule, variables, budget), rule.Source.Reason ?? ""), false);
        }
        foreach (NamedProgram annotation in expressions.AuditAnnotations)
        {
            object? value = annotation.Program?.Evaluate(variables, budget);
            if (value is CelError failed) yield return (new Denial(failed.Message), true);
            else if (value is string { Length: > 0 } text) call.Annotations[$"{policy.Metadata.Name}/{annotation.Name}"] = text.Trim();
        }
    }

    private static string MessageOf(PolicyExpressions.Rule rule, CelVariables variables, CelBudget budget)
    {
        string? made = (rule.Message?.Evaluate(variables, budget) as string)?.Trim();
        if (made is { Length: > 0 and <= MessageLength } && !made.Contains('\n')) return made;
        return rule.Source.Message.Length > 0 ? rule.Source.Message.Trim() : $"failed expression: {rule.Source.Expression.Trim()}";
    }

    /// <summary>
    /// The parameter objects for the policy, which is evaluated once for each. Null if the binding
    /// is invalid.
    /// </summary>
    private static IReadOnlyList<HiveObject?>? Parameters(AdmissionCall call, ParamKind? kind, ParamRef? reference, out string error)
    {
        error = "";
        if (kind is null || reference is null) return [null];
        if (!RequestMatching.Kinds(call.Cluster).TryFindKind(kind.ApiVersion, kind.Kind, out KindDefinition? definition))
        {
            error = $"paramKind kind `{kind.ApiVersion}, Kind={kind.Kind}` not known";
        }
        else if (!definition.Namespaced && reference.Namespace.Length > 0)
        {
            error = "paramRef.namespace must not be provided for a cluster-scoped `paramKind`";
        }
        else if (definition.Namespaced && reference.Namespace.Length == 0 && !call.Kind.Namespaced)
        {
            error = "cannot use namespaced paramRef in policy binding that matches cluster-scoped resources";
        }
        if (error.Length > 0) return null;
        string space = !definition!.Namespaced ? "" : reference.Namespace.Length > 0 ? reference.Namespace : call.New.Metadata.Namespace;
        HiveObject[] found = [.. call.Cluster.All(definition, space)
            .Where(item => reference.Name.Length > 0
                ? item.Metadata.Name == reference.Name
                : RequestMatching.Selects(reference.Selector, item.Metadata.Labels))];
        if (found.Length > 0 || reference.ParameterNotFoundAction != ParameterNotFoundActionType.Deny) return found;
        error = "no params found for policy binding with `Deny` parameterNotFoundAction";
        return null;
    }

    /// <summary>
    /// The variables of a policy. Each is computed when it is first used, and can use the variables
    /// before it.
    /// </summary>
    private sealed class PolicyVariables(IReadOnlyList<NamedProgram> variables, (string, object?)[] known, CelBudget budget) : CelMap
    {
        private readonly SortedDictionary<string, object?> _values = new(StringComparer.Ordinal);

        public override int Count => variables.Count;

        public override IEnumerable<object?> Keys => variables.Select(variable => variable.Name);

        public override bool IsMap => false;

        public override bool TryGet(object? key, out object? value)
        {
            value = null;
            if (key is not string name || variables.FirstOrDefault(variable => variable.Name == name) is not { } variable) return false;
            if (!_values.TryGetValue(name, out value))
            {
                value = variable.Program?.Evaluate(new CelVariables([.. known, ("variables", this)]), budget)
                    ?? (variable.Program is null ? new CelError("the expression cannot be read") : null);
                if (value is CelError error) value = new CelError($"composited variable \"{name}\" fails to evaluate: {error.Message}");
                _values[name] = value;
            }
            return true;
        }
    }
}
