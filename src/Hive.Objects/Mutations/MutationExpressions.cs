using Hive.Cel;

namespace Hive.Objects;

/// <summary>The compiled expressions of a MutatingAdmissionPolicy.</summary>
public sealed class MutationExpressions
{
    private MutationExpressions(MutatingAdmissionPolicySpec spec, FieldErrors errors)
    {
        CelEnvironment environment = AdmissionExpressions.Policy(spec.ParamKind is not null);
        Conditions = AdmissionExpressions.Conditions(spec.MatchConditions, environment, "spec.matchConditions", errors);
        (Variables, environment) = PolicyExpressions.CompileVariables(spec.Variables, environment, errors);
        environment = MutationTypes.AddTo(environment);
        Mutations = [.. spec.Mutations.At("spec.mutations").Select(one => Compile(one.Item, one.Path, environment, errors))];
        UsesAuthorizer = Conditions.Concat(Variables).Concat(Mutations).Any(named => AuthorizerFunctions.AreUsedBy(named.Program));
    }

    public IReadOnlyList<NamedProgram> Conditions { get; }

    public IReadOnlyList<NamedProgram> Variables { get; }

    /// <summary>The name of each is its <see cref="MutationPatchType"/>.</summary>
    public IReadOnlyList<NamedProgram> Mutations { get; }

    public bool UsesAuthorizer { get; }

    public static MutationExpressions Of(MutatingAdmissionPolicySpec spec) => Of(spec, new FieldErrors());

    internal static MutationExpressions Of(MutatingAdmissionPolicySpec spec, FieldErrors errors) => new(spec, errors);

    private static NamedProgram Compile(PolicyMutation mutation, string at, CelEnvironment environment, FieldErrors errors)
    {
        string type = mutation.PatchType;
        var patch = (Field: $"{at}.jsonPatch", Text: mutation.JsonPatch?.Expression, Result: MutationTypes.Operations);
        var merge = (Field: $"{at}.applyConfiguration", Text: mutation.ApplyConfiguration?.Expression, Result: MutationTypes.Root);
        var (used, other) = type == MutationPatchType.JSONPatch ? (patch, merge) : (merge, patch);
        // The schema reports an unknown type.
        if (type is not (MutationPatchType.JSONPatch or MutationPatchType.ApplyConfiguration)) return new(type, null);
        if (other.Text is not null) errors.Forbidden(other.Field, $"must not be specified when patchType is {type}");
        if (used.Text is null)
        {
            errors.Required(used.Field, $"must be specified when patchType is {type}");
            return new(type, null);
        }
        return new(type, AdmissionExpressions.Compile(environment, used.Text, used.Result, $"{used.Field}.expression", errors));
    }
}
