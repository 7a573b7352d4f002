using Hive.Admission;
using Hive.Api.Authorization;
using Hive.Api.Authorization.Rbac;
using Hive.Api.Callers;
using Hive.Api.Storage;
using Hive.Objects;

namespace Hive.Api.Admission;

/// <summary>
/// Users cannot grant permissions that they do not have. Exceptions: a user with the permission
/// <c>escalate</c> may write any role, and one with <c>bind</c> may bind the role.
/// </summary>
public sealed class RoleEscalation(Authorizer authorizer, Published<AccessPolicy> policy) : IAdmissionRule
{
    private static readonly PolicyRule[] Everything =
    [
        new() { Verbs = ["*"], ApiGroups = ["*"], Resources = ["*"] },
        new() { Verbs = ["*"], NonResourceURLs = ["*"] },
    ];

    public Status? Admit(AdmissionCall call)
    {
        if (call.Writer is not CallerAsWriter { Caller: { IsSuperuser: false } user }) return null;
        if (call.Kind.Group != DefaultRoles.ApiGroup || OnlyCollectsGarbage(call)) return null;
        return call.New switch
        {
            Role or ClusterRole when MayEscalate(call, user) => null,
            Role role => Judge(call, user, role.Rules),
            ClusterRole role => Judge(call, user, role.Rules) ?? JudgeAggregation(call, user),
            RoleBinding binding => JudgeBinding(call, user, binding.RoleRef),
            ClusterRoleBinding binding => JudgeBinding(call, user, binding.RoleRef),
            _ => null,
        };
    }

    /// <summary>
    /// True if only owners and finalizers change. Every other change is judged, because a label
    /// can add a role to an aggregated one.
    /// </summary>
    private static bool OnlyCollectsGarbage(AdmissionCall call)
    {
        static byte[] Rest(HiveObject item) => HiveJson.Write(item with
        {
            Metadata = item.Metadata with { OwnerReferences = [], Finalizers = [], ManagedFields = [], ResourceVersion = "" },
        });
        return call.Old is { } old && Rest(old).AsSpan().SequenceEqual(Rest(call.New));
    }

    /// <summary>Only a name in the request's path counts, and a POST has none.</summary>
    private bool MayEscalate(AdmissionCall call, Caller user) =>
        May(call, user, "escalate", call.Kind.Plural, call.IsCreate && !call.Applies ? "" : call.New.Metadata.Name);

    private Status? JudgeAggregation(AdmissionCall call, Caller user)
    {
        static bool Aggregates(HiveObject? role) => role is ClusterRole { AggregationRule.ClusterRoleSelectors.Count: > 0 };
        return (Aggregates(call.New) || Aggregates(call.Old)) && Judge(call, user, Everything) is not null
            ? AdmissionErrors.Forbidden(call, "must have cluster-admin privileges to use the aggregationRule")
            : null;
    }

    private Status? JudgeBinding(AdmissionCall call, Caller user, RoleRef role)
    {
        if (May(call, user, "bind", role.Kind == "Role" ? "roles" : "clusterroles", role.Name)) return null;
        if (policy.Current.RulesOf(role, call.New.Metadata.Namespace) is { } rules) return Judge(call, user, rules);
        return role.Kind == "Role" ? AdmissionErrors.NotFound<Role>(role.Name) : AdmissionErrors.NotFound<ClusterRole>(role.Name);
    }

    private bool May(AdmissionCall call, Caller user, string verb, string resource, string name) =>
        authorizer.Decide(user, new AccessRequest(verb, DefaultRoles.ApiGroup, resource, "", call.New.Metadata.Namespace, name)).Allowed;

    private Status? Judge(AdmissionCall call, Caller user, IReadOnlyList<PolicyRule> granted)
    {
        IReadOnlyList<PolicyRule> held = policy.Current.RulesFor(user, call.New.Metadata.Namespace);
        string[] missing = [.. granted.Select(rule => RuleMatching.Uncovered(held, rule)).OfType<PolicyRule>().Select(Words)];
        if (missing.Length == 0) return null;
        string groups = string.Join(' ', user.Groups.Select(group => $"\"{group}\""));
        return AdmissionErrors.Forbidden(call,
            $"user \"{user.Name}\" (groups=[{groups}]) is attempting to grant RBAC permissions not currently held:\n{string.Join('\n', missing)}");
    }

    private static string Words(PolicyRule part)
    {
        static string List(IReadOnlyList<string> values) => $"[{string.Join(' ', values.Select(value => $"\"{value}\""))}]";
        if (part.NonResourceURLs.Count > 0) return $"{{NonResourceURLs:{List(part.NonResourceURLs)}, Verbs:{List(part.Verbs)}}}";
        string names = part.ResourceNames.Count == 0 ? "" : $", ResourceNames:{List(part.ResourceNames)}";
        return $"{{APIGroups:{List(part.ApiGroups)}, Resources:{List(part.Resources)}{names}, Verbs:{List(part.Verbs)}}}";
    }
}
