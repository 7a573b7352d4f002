using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Hive.Cel;
using Hive.Objects;

namespace Hive.Admission;

/// <summary>One run of a MutatingAdmissionPolicy, for one binding and one parameter object.</summary>
/// <param name="version">The version in which the policy sees the object.</param>
public sealed class PolicyInvocation(AdmissionCall call, MutatingAdmissionPolicy policy, string binding, KindDefinition version)
{
    private static readonly ConditionalWeakTable<MutatingAdmissionPolicySpec, MutationExpressions> Compiled = [];

    private readonly MutationExpressions _expressions = Compiled.GetValue(policy.Spec, MutationExpressions.Of);

    /// <summary>True if only the API server can run the policy, because it asks the authorizer.</summary>
    public bool NeedsRights => _expressions.UsesAuthorizer;

    internal HiveObject? Parameter { get; init; }

    /// <summary>Why the binding has no parameters. Null if it is valid.</summary>
    internal string? BindingProblem { get; init; }

    public KindDefinition Version => version;

    internal (string Binding, string? Parameter) Key => (binding, Parameter?.Name);

    /// <summary>Also true without a <see cref="Run"/>, because a controller's plan may have made the first run.</summary>
    internal bool RunsAgain => policy.Spec.ReinvocationPolicy == ReinvocationPolicyType.IfNeeded && !IsPassedOver;

    /// <summary>True after a run in which the match conditions did not hold.</summary>
    private bool IsPassedOver { get; set; }

    private string Author => $"policy '{policy.Name}' with binding '{binding}'";

    /// <summary>Makes the policy's changes. Returns null if the write may continue.</summary>
    public Status? Run(out ObjectChange change)
    {
        call.PolicyRuns++;
        change = new ObjectChange(call, version, Author);
        if (BindingProblem is not null) return Failure($"failed to configure binding: {BindingProblem}", StatusReason.Forbidden);
        JsonObject document = change.Shown ?? throw Invariant.Fail("a mutating policy got a deletion");
        (string, object?)[] known = PolicyInputs.Variables(call, version, Parameter);
        var variables = new CelVariables(WithObject(document, known));
        var budget = new CelBudget(CelProgram.ObjectUnits);
        bool hasFalseCondition = !AdmissionRequests.Meets(_expressions.Conditions, variables, budget, out string error);
        IsPassedOver = hasFalseCondition || error.Length > 0;
        // A false condition wins over another one that cannot be evaluated.
        if (hasFalseCondition) return null;
        if (error.Length > 0) return Failure(error);
        foreach (NamedProgram mutation in _expressions.Mutations)
        {
            object? result = Evaluate(mutation, WithObject(document, known), budget);
            if (Apply(result, change.Schema, ref document) is { } refused) return refused;
        }
        return change.Take(document);
    }

    /// <summary>The first variable of a name hides a later one.</summary>
    private static (string, object?)[] WithObject(JsonObject document, (string, object?)[] known) =>
        [("object", JsonValues.Of(document)), .. known];

    private object? Evaluate(NamedProgram mutation, (string, object?)[] known, CelBudget budget)
    {
        if (mutation.Program is null) return new CelError("the expression cannot be read");
        var own = new PolicyVariables(_expressions.Variables, known, budget);
        return mutation.Program.Evaluate(new CelVariables([.. known, ("variables", own)]), budget);
    }

    /// <summary>Replaces the document by the changed one, which has the defaults of its new parts.</summary>
    private Status? Apply(object? result, TypeSchema schema, ref JsonObject document)
    {
        PatchOutcome patched = MutationPatch.Apply(document, schema, result);
        if (!patched.Ok) return Failure(patched.Error);
        if (JsonNode.DeepEquals(patched.Value, document)) return null;
        if (call.Body is { } body) return Failure($"Hive does not let policies change a {body.Kind}");
        Decoded<object> read = HiveJson.Read(schema, HiveJson.WriteNode(patched.Value), strict: version is not CustomKind);
        if (!read.Ok || read.Problems.Count > 0)
        {
            string problem = read.Error ?? string.Join(", ", read.Problems);
            // As in Kubernetes, failurePolicy does not cover a JSON patch that gives an unreadable object.
            return result is CelMessage ? Failure(problem) : AdmissionErrors.Internal($"{Author}: {problem}");
        }
        document = HiveJson.ToNode(call.IsScale ? read.Value : version.WithDefaults((HiveObject)read.Value));
        return null;
    }

    /// <summary>The error for the writer. Null if the policy's failures are ignored.</summary>
    private Status? Failure(string problem, string reason = StatusReason.Invalid)
    {
        if (policy.Spec.FailurePolicy == FailurePolicyType.Ignore) return null;
        string message = $"{Author} denied request: {problem}";
        return AdmissionErrors.Forbidden(call, message, new StatusCause { Message = message }) with { Reason = reason };
    }
}
