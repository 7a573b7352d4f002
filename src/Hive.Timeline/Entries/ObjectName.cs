using System.Text.Json.Nodes;

namespace Hive.Timeline;

/// <summary>Names an object of any kind, which may no longer exist.</summary>
/// <param name="Group">Empty for the core group.</param>
/// <param name="Resource">The plural, such as <c>deployments</c>.</param>
/// <param name="Namespace">Empty for a kind without namespaces.</param>
public sealed record ObjectName(string Group, string Version, string Resource, string Kind, string Namespace, string Name)
{
    /// <summary>The object's path in the API.</summary>
    public string Path => $"{(Group.Length == 0 ? "/api" : $"/apis/{Group}")}/{Version}"
        + $"{(Namespace.Length == 0 ? "" : $"/namespaces/{Namespace}")}/{Resource}/{Uri.EscapeDataString(Name)}";

    /// <summary>The form in the answers of the API server.</summary>
    public JsonObject ToJson() => new()
    {
        ["group"] = Group,
        ["version"] = Version,
        ["resource"] = Resource,
        ["kind"] = Kind,
        ["namespace"] = Namespace,
        ["name"] = Name,
    };

    /// <summary>As on the command line: <c>deployment/web</c>, or <c>widget.example.com/one</c> for a custom resource.</summary>
    public override string ToString()
    {
        bool isBuiltIn = Objects.KindCatalog.BuiltIn.Groups.Contains(Group);
        return $"{Kind.ToLowerInvariant()}{(isBuiltIn ? "" : $".{Group}")}/{Name}";
    }
}
