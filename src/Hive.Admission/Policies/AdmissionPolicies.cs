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
                || PolicyInputs.Matching(call, policy.Spec.MatchConstraints) is not { } kind)
            {
                continue;
            }
            foreach (ValidatingAdmissionPolicyBinding binding in named)
            {
                if (binding.Spec.MatchResources is { } narrower && PolicyInputs.Matching(call, narrower) is null) continue;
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
        .Select(policy => policy is null ? null : PolicyInputs.Matching(call, policy.Spec.MatchConstraints)).OfType<KindDefinition>();

    private static IEnumerable<Denial> Judge(
        AdmissionCall call, ValidatingAdmissionPolicy policy, ValidatingAdmissionPolicyBinding binding, KindDefinition kind)
    {
        // If the policy cannot be evaluated, the request is refused, unless the policy says otherwise.
        bool fails = policy.Spec.FailurePolicy != FailurePolicyType.Ignore;
        if (PolicyInputs.Parameters(call, policy.Spec.ParamKind, binding.Spec.ParamRef, out string wrong) is not { } parameters)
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
        (string, object?)[] known = PolicyInputs.Variables(call, kind, parameter);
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
}
