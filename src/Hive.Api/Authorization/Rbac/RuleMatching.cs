using Hive.Api.Callers;
using Hive.Objects;

namespace Hive.Api.Authorization.Rbac;

/// <summary>Evaluates single rules.</summary>
public static class RuleMatching
{
    private const string All = "*";

    public static bool Allows(PolicyRule rule, AccessRequest request) => Has(rule.Verbs, request.Verb) && (request.IsResource
        ? Has(rule.ApiGroups, request.Group) && AllowsResource(rule, request.Resource, request.Subresource)
            && (rule.ResourceNames.Count == 0 || rule.ResourceNames.Contains(request.Name))
        : rule.NonResourceURLs.Any(url => AllowsPath(url, request.Path)));

    /// <summary>
    /// Returns the first part of a rule that the owner's rules do not allow. Null if they allow all
    /// of it. The rule is divided into single permissions, because several of the owner's rules
    /// together may cover it.
    /// </summary>
    public static PolicyRule? Uncovered(IReadOnlyList<PolicyRule> owner, PolicyRule rule) => Parts(rule)
        .FirstOrDefault(part => !owner.Any(own => Covers(own, part)));

    private static IEnumerable<PolicyRule> Parts(PolicyRule rule)
    {
        foreach (string verb in rule.Verbs)
        {
            foreach (string url in rule.NonResourceURLs) yield return new PolicyRule { Verbs = [verb], NonResourceURLs = [url] };
            foreach (string group in rule.ApiGroups)
            {
                foreach (string resource in rule.Resources)
                {
                    var part = new PolicyRule { Verbs = [verb], ApiGroups = [group], Resources = [resource] };
                    if (rule.ResourceNames.Count == 0) yield return part;
                    foreach (string name in rule.ResourceNames) yield return part with { ResourceNames = [name] };
                }
            }
        }
    }

    private static bool Covers(PolicyRule own, PolicyRule part)
    {
        if (!Has(own.Verbs, part.Verbs[0])) return false;
        if (part.NonResourceURLs.Count > 0)
        {
            return own.NonResourceURLs.Any(url => url == part.NonResourceURLs[0] || AllowsPath(url, part.NonResourceURLs[0]));
        }
        string resource = part.Resources[0];
        int slash = resource.IndexOf('/', StringComparison.Ordinal);
        bool covered = slash < 0 ? Has(own.Resources, resource) : AllowsResource(own, resource[..slash], resource[(slash + 1)..]);
        return covered && Has(own.ApiGroups, part.ApiGroups[0])
            && (own.ResourceNames.Count == 0 || (part.ResourceNames.Count > 0 && own.ResourceNames.Contains(part.ResourceNames[0])));
    }

    private static bool AllowsResource(PolicyRule rule, string resource, string subresource)
    {
        if (subresource.Length == 0) return Has(rule.Resources, resource);
        return rule.Resources.Any(allowed => allowed == All || allowed == $"{resource}/{subresource}" || allowed == $"*/{subresource}");
    }

    private static bool AllowsPath(string url, string path) =>
        url == All || url == path || (url.EndsWith('*') && path.StartsWith(url.AsSpan().TrimEnd('*'), StringComparison.Ordinal));

    private static bool Has(IReadOnlyList<string> list, string value)
    {
        for (int at = 0; at < list.Count; at++)
        {
            if (list[at] == All || list[at] == value) return true;
        }
        return false;
    }
}
