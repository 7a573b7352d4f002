using System.Collections.Frozen;
using Hive.Api.Callers;
using Hive.Objects;

namespace Hive.Api.Authorization.Rbac;

/// <summary>
/// All roles and bindings of a cluster at one revision, indexed by user and group. Immutable, so
/// requests can read it without a lock.
/// </summary>
public sealed class AccessPolicy
{
    private readonly FrozenDictionary<string, Grant[]> _grants;
    private readonly FrozenDictionary<string, IReadOnlyList<PolicyRule>> _roles;

    /// <param name="Namespace">Where the rules apply. Empty: everywhere.</param>
    /// <param name="Reason">Describes the binding, for the explanation of a decision.</param>
    private sealed record Grant(string Namespace, IReadOnlyList<PolicyRule> Rules, string Reason);

    private AccessPolicy(Dictionary<string, List<Grant>> grants, Dictionary<string, IReadOnlyList<PolicyRule>> roles)
    {
        _grants = grants.ToFrozenDictionary(pair => pair.Key, pair => pair.Value.ToArray(), StringComparer.Ordinal);
        _roles = roles.ToFrozenDictionary(StringComparer.Ordinal);
    }

    /// <summary>
    /// Creates the policy from the stored objects. Adds default cluster roles and bindings that are
    /// not stored.
    /// </summary>
    public static AccessPolicy Create(
        IEnumerable<Role> roles, IReadOnlyList<ClusterRole> clusterRoles, IEnumerable<RoleBinding> bindings,
        IReadOnlyList<ClusterRoleBinding> clusterBindings)
    {
        ClusterRole[] all = [.. DefaultRoles.Complete(clusterRoles)];
        var rules = new Dictionary<string, IReadOnlyList<PolicyRule>>(StringComparer.Ordinal);
        foreach (ClusterRole role in all) rules[KeyOf("ClusterRole", "", role.Metadata.Name)] = RoleAggregation.RulesOf(role, all);
        foreach (Role role in roles) rules[KeyOf("Role", role.Metadata.Namespace, role.Metadata.Name)] = role.Rules;
        var grants = new Dictionary<string, List<Grant>>(StringComparer.Ordinal);
        foreach (ClusterRoleBinding binding in DefaultRoles.Complete(clusterBindings))
        {
            Add("ClusterRoleBinding", binding.Metadata, binding.RoleRef, binding.Subjects);
        }
        foreach (RoleBinding binding in bindings) Add("RoleBinding", binding.Metadata, binding.RoleRef, binding.Subjects);
        return new AccessPolicy(grants, rules);

        void Add(string kind, ObjectMeta metadata, RoleRef reference, IReadOnlyList<Subject> subjects)
        {
            // A binding may refer to a missing role. It has no effect until the role is created.
            if (!rules.TryGetValue(KeyOf(reference.Kind, metadata.Namespace, reference.Name), out IReadOnlyList<PolicyRule>? given)) return;
            string name = metadata.Namespace.Length == 0 ? metadata.Name : $"{metadata.Name}/{metadata.Namespace}";
            foreach (Subject subject in subjects)
            {
                string? key = subject.Kind switch
                {
                    "User" => "u" + subject.Name,
                    "Group" => "g" + subject.Name,
                    "ServiceAccount" =>
                        "u" + new ServiceAccountName(subject.Namespace.Length > 0 ? subject.Namespace : metadata.Namespace,
                            subject.Name).User,
                    _ => null,
                };
                if (key is null) continue;
                if (!grants.TryGetValue(key, out List<Grant>? list)) grants[key] = list = [];
                list.Add(new Grant(metadata.Namespace, given,
                    $"RBAC: allowed by {kind} \"{name}\" of {reference.Kind} \"{reference.Name}\" to {subject.Kind} \"{subject.Name}\""));
            }
        }
    }

    public AccessVerdict Decide(Caller user, AccessRequest request)
    {
        foreach (Grant grant in GrantsOf(user, request.IsResource ? request.Namespace : ""))
        {
            foreach (PolicyRule rule in grant.Rules)
            {
                if (RuleMatching.Allows(rule, request)) return new(true, grant.Reason);
            }
        }
        return new(false);
    }

    /// <summary>True if the user may create or change objects anywhere. Reviews and signing requests do not count.</summary>
    public bool MayWriteObjects(Caller user) => KeysOf(user).SelectMany(key => _grants.GetValueOrDefault(key, []))
        .SelectMany(grant => grant.Rules).Any(rule => rule.Verbs.Any(verb => verb is "*" or "create" or "update" or "patch")
            && rule.ApiGroups.Any(group => group is not ("authorization.k8s.io" or "authentication.k8s.io" or "certificates.k8s.io")));

    /// <summary>All rules for a user in a namespace, including cluster-wide ones.</summary>
    public IReadOnlyList<PolicyRule> RulesFor(Caller user, string space) => [.. GrantsOf(user, space).SelectMany(grant => grant.Rules)];

    /// <summary>The rules of the role that a binding refers to. Null if there is none.</summary>
    public IReadOnlyList<PolicyRule>? RulesOf(RoleRef role, string space) => _roles.GetValueOrDefault(KeyOf(role.Kind, space, role.Name));

    private IEnumerable<Grant> GrantsOf(Caller user, string space)
    {
        foreach (string key in KeysOf(user))
        {
            if (!_grants.TryGetValue(key, out Grant[]? grants)) continue;
            foreach (Grant grant in grants)
            {
                if (grant.Namespace.Length == 0 || grant.Namespace == space) yield return grant;
            }
        }
    }

    private static IEnumerable<string> KeysOf(Caller user) => user.Groups.Select(group => "g" + group).Prepend("u" + user.Name);

    private static string KeyOf(string kind, string space, string name) => kind == "Role" ? $"{space}/{name}" : "/" + name;
}
