using Hive.Api.Authorization.Rbac;
using Hive.Api.Callers;
using Hive.Objects;

namespace Hive.Commands.Logins;

/// <summary>Tells whether the rules of a role lead to root on the nodes. Pure.</summary>
internal static class RootRights
{
    private static readonly string[] Writes = ["create", "update", "patch"];

    private static readonly (string Group, string Resource, string Part)[] OfPods =
    [
        ("", "pods", ""), ("", "pods", "exec"), ("", "pods", "ephemeralcontainers"), ("", "replicationcontrollers", ""),
        ("apps", "deployments", ""), ("apps", "replicasets", ""), ("apps", "statefulsets", ""), ("apps", "daemonsets", ""),
        ("batch", "jobs", ""), ("batch", "cronjobs", ""),
    ];

    private static readonly (string Verb, string Group, string Resource, string Part)[] OfCluster =
    [
        ("get", "", "secrets", ""), ("list", "", "secrets", ""), ("get", "", "nodes", "proxy"), ("create", "", "serviceaccounts", "token"),
        ("create", "", "persistentvolumes", ""), ("impersonate", "", "users", ""), ("impersonate", "", "serviceaccounts", ""),
        ("bind", "rbac.authorization.k8s.io", "clusterroles", ""), ("escalate", "rbac.authorization.k8s.io", "clusterroles", ""),
        ("create", "admissionregistration.k8s.io", "mutatingwebhookconfigurations", ""),
        ("create", "admissionregistration.k8s.io", "mutatingadmissionpolicies", ""),
        ("impersonate:user-info", "authentication.k8s.io", "users", ""),
        ("impersonate:serviceaccount", "authentication.k8s.io", "serviceaccounts", ""),
    ];

    public static bool RunPods(IReadOnlyList<PolicyRule> rules) =>
        OfPods.Any(kind => Writes.Any(verb => Allow(rules, verb, kind.Group, kind.Resource, kind.Part)));

    /// <summary>A binding in a namespace also gives its rights on the Namespace object itself.</summary>
    public static bool ChangeNamespace(IReadOnlyList<PolicyRule> rules) =>
        Allow(rules, "update", "", "namespaces", "") || Allow(rules, "patch", "", "namespaces", "");

    public static bool ReadCredentials(IReadOnlyList<PolicyRule> rules) =>
        Allow(rules, "get", "", "secrets", "") || Allow(rules, "list", "", "secrets", "")
        || Allow(rules, "create", "", "serviceaccounts", "token");

    /// <summary>Returns a right that leads to root if it holds in the whole cluster, or null.</summary>
    public static string? FindInCluster(IReadOnlyList<PolicyRule> rules)
    {
        if (RunPods(rules)) return "run pods";
        if (ChangeNamespace(rules)) return "change namespaces";
        return OfCluster.Where(right => Allow(rules, right.Verb, right.Group, right.Resource, right.Part))
            .Select(right => $"{right.Verb} {right.Resource}/{right.Part}".TrimEnd('/'))
            .FirstOrDefault();
    }

    /// <summary>A rule for one named object counts too, because one Deployment is enough.</summary>
    private static bool Allow(IReadOnlyList<PolicyRule> rules, string verb, string group, string resource, string part)
    {
        var request = new AccessRequest(verb, group, resource, part, "", "");
        return rules.Any(rule => RuleMatching.Allows(rule with { ResourceNames = [] }, request));
    }
}
