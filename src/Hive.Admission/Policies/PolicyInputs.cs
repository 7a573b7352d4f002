using Hive.Objects;

namespace Hive.Admission;

/// <summary>Decides which writes a validating or mutating policy sees, and with which values.</summary>
internal static class PolicyInputs
{
    /// <summary>The version in which the policy sees the write. Null if the write does not match.</summary>
    public static KindDefinition? Matching(AdmissionCall call, MatchResources? match)
    {
        if (match is null || !RequestMatching.Selects(call, match.NamespaceSelector, match.ObjectSelector)) return null;
        if (RequestMatching.Matching(call, match.ExcludeResourceRules, match.MatchPolicy) is not null) return null;
        return match.ResourceRules.Count == 0 ? call.Kind : RequestMatching.Matching(call, match.ResourceRules, match.MatchPolicy);
    }

    /// <summary>The variables that each policy has, without those that it defines itself.</summary>
    public static (string, object?)[] Variables(AdmissionCall call, KindDefinition kind, HiveObject? parameter)
    {
        Namespace? space = call.Kind.Namespaced ? call.Cluster.Find<Namespace>("", call.New.Metadata.Namespace) : null;
        return
        [
            .. AdmissionRequests.Variables(call, kind),
            ("namespaceObject", space is null ? null : JsonValues.Of(HiveJson.ToNode(space))),
            ("params", parameter is null ? null : JsonValues.Of(HiveJson.ToNode(parameter))),
        ];
    }

    /// <summary>
    /// The parameter objects for the policy, which is evaluated once for each. Null if the binding
    /// is invalid.
    /// </summary>
    public static IReadOnlyList<HiveObject?>? Parameters(AdmissionCall call, ParamKind? kind, ParamRef? reference, out string error)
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
}
