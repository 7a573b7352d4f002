using Hive.Transfer.Copying;

namespace Hive.Transfer.Moving;

/// <summary>A part of a distribution whose work Hive does itself, and the marks by which its objects are known. Pure.</summary>
/// <param name="Instead">What does its work in Hive.</param>
internal sealed record Component(string Name, string Instead)
{
    /// <summary>Names in kube-system, and of objects without a namespace. A star at the start or end stands for any text.</summary>
    public string[] Names { get; init; } = [];

    /// <summary>Namespaces that hold nothing else.</summary>
    public string[] Namespaces { get; init; } = [];

    /// <summary>The domains of its custom resources.</summary>
    public string[] Groups { get; init; } = [];

    /// <summary>The files in k3s's folder of manifests that install it.</summary>
    public string[] Addons { get; init; } = [];

    /// <summary>The Helm charts that install it, in any namespace.</summary>
    public string[] Charts { get; init; } = [];

    public bool Has(SavedObject item)
    {
        string group = item.Type == CopyOrder.Definition ? $"{item.Spec["group"]}" : item.Group;
        return Namespaces.Contains(item.Type == "Namespace" ? item.Name : item.Namespace)
            || (IsKnownByName(item) && Names.Any(pattern => Matches(pattern, item.Name)))
            || Groups.Any(domain => group == domain || group.EndsWith("." + domain, StringComparison.Ordinal))
            || Addons.Contains(AddonOf(item)) || Charts.Contains(ChartOf(item));
    }

    public static string? AddonOf(SavedObject item) =>
        item.Annotation("objectset.rio.cattle.io/owner-gvk") == "k3s.cattle.io/v1, Kind=Addon"
            ? item.Annotation("objectset.rio.cattle.io/owner-name")
            : null;

    /// <summary>Users give volumes, namespaces and their own resources any names.</summary>
    private static bool IsKnownByName(SavedObject item) => item.Namespace == "kube-system"
        || item.Type is "ClusterRole.rbac.authorization.k8s.io" or "ClusterRoleBinding.rbac.authorization.k8s.io" or CopyOrder.ApiService
        || item.Namespace == "kube-public";

    /// <summary>The label has the chart's name and its version, as in <c>metrics-server-3.12.1</c>.</summary>
    private static string? ChartOf(SavedObject item)
    {
        string[] words = item.Label("helm.sh/chart")?.Split('-') ?? [];
        return words.Length == 0 ? null : string.Join('-', words.TakeWhile(word => word.TrimStart('v') is not [>= '0' and <= '9', ..]));
    }

    private static bool Matches(string pattern, string name) => pattern switch
    {
        ['*', .. var end] => name.EndsWith(end, StringComparison.Ordinal),
        [.. var start, '*'] => name.StartsWith(start, StringComparison.Ordinal),
        _ => name == pattern,
    };
}
