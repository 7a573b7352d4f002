using Hive.Objects;

namespace Hive.Admission;

/// <summary>
/// Chooses the MutatingAdmissionPolicies for a write. They run before the mutating webhooks, in the
/// order of their names. If the object has changed, those with <c>IfNeeded</c> run once more.
/// </summary>
public static class MutatingPolicies
{
    /// <summary>One invocation for each policy, binding and parameter object that match the write.</summary>
    public static IReadOnlyList<PolicyInvocation> For(AdmissionCall call)
    {
        // Policies do not apply to policies, so that a wrong one can always be removed.
        bool isPolicy = call.New is MutatingAdmissionPolicy or MutatingAdmissionPolicyBinding
            or ValidatingAdmissionPolicy or ValidatingAdmissionPolicyBinding;
        if (call.IsShown || call.IsDelete || isPolicy) return [];
        MutatingAdmissionPolicyBinding[] bindings = [.. call.Cluster.All<MutatingAdmissionPolicyBinding>()];
        return bindings.Length == 0 ? [] : InOrder(call, bindings);
    }

    /// <summary>The invocations of the second round.</summary>
    public static IEnumerable<PolicyInvocation> Again(AdmissionCall call, IReadOnlyList<PolicyInvocation> first) =>
        For(call).Where(next => first.Any(earlier => earlier.RunsAgain && earlier.Key == next.Key));

    private static PolicyInvocation[] InOrder(AdmissionCall call, MutatingAdmissionPolicyBinding[] bindings) =>
        [.. bindings.OrderBy(binding => binding.Spec.PolicyName, StringComparer.Ordinal).SelectMany(binding => Of(call, binding))];

    private static IEnumerable<PolicyInvocation> Of(AdmissionCall call, MutatingAdmissionPolicyBinding binding)
    {
        if (call.Cluster.Find<MutatingAdmissionPolicy>("", binding.Spec.PolicyName) is not { } policy) return [];
        if (PolicyInputs.Matching(call, policy.Spec.MatchConstraints) is not { } version) return [];
        if (binding.Spec.MatchResources is { } narrower && PolicyInputs.Matching(call, narrower) is null) return [];
        IReadOnlyList<HiveObject?>? parameters =
            PolicyInputs.Parameters(call, policy.Spec.ParamKind, binding.Spec.ParamRef, out string problem);
        if (parameters is null) return [new(call, policy, binding.Name, version) { BindingProblem = problem }];
        return parameters.Select(parameter => new PolicyInvocation(call, policy, binding.Name, version) { Parameter = parameter });
    }
}
