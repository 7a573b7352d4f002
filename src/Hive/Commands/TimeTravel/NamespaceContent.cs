using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Composition;
using Hive.Timeline;

namespace Hive.Commands.TimeTravel;

/// <summary>Identifies an object.</summary>
internal sealed record ObjectKey(ApiResource Resource, string Namespace, string Name)
{
    public string Path => Resource.ObjectPath(Namespace, Name);

    /// <summary><c>deployment.apps/web</c>.</summary>
    public override string ToString() => $"{Resource.QualifiedSingular}/{Name}";
}

/// <summary>
/// Reads the objects that users have created. Leaves out those that controllers create and will
/// create again.
/// </summary>
internal static class NamespaceContent
{
    private const int PageSize = 500;

    /// <summary>Kinds that only the cluster writes, and often.</summary>
    private static readonly string[] Records = ["events", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io",
        "controllerrevisions.apps"];

    /// <summary>All kinds in namespaces that can be read and created.</summary>
    public static IReadOnlyList<ApiResource> Kinds(ResourceCatalog catalog) =>
    [
        .. catalog.Resources.Where(
            resource => resource.Namespaced && resource.Verbs.Contains("list") && resource.Verbs.Contains("create") && !IsRecord(resource))
            .DistinctBy(resource => (resource.Group, resource.Plural)),
    ];

    /// <summary>Objects, sorted by path.</summary>
    /// <param name="namespace">Null: all namespaces.</param>
    /// <exception cref="UsageException">A kind could not be listed.</exception>
    public static async Task<SortedDictionary<string, (ObjectKey Key, JsonObject Value)>> ReadAsync(
        CommandContext context, IEnumerable<ApiResource> kinds, string? @namespace, CancellationToken cancellation)
    {
        var found = new SortedDictionary<string, (ObjectKey, JsonObject)>(StringComparer.Ordinal);
        foreach (ApiResource kind in kinds)
        {
            string next = "";
            do
            {
                string path =
                    $"{kind.CollectionPath(@namespace)}?limit={PageSize}{(next.Length > 0 ? $"&continue={Uri.EscapeDataString(next)}" : "")}";
                ApiAnswer answer = await context.Client.GetAsync(path, cancellation);
                // The kind may not have existed at that time.
                if (answer.Code == 404) break;
                if (!answer.Ok || answer.Body is null) throw new UsageException($"{kind.Plural} cannot be listed: {answer.Message}");
                foreach (JsonObject item in (answer.Body["items"] as JsonArray ?? []).OfType<JsonObject>())
                {
                    if (ObjectContent.HasController(item)) continue;
                    item["apiVersion"] = kind.GroupVersion;
                    item["kind"] = kind.Kind;
                    var key = new ObjectKey(kind, (string?)item["metadata"]?["namespace"] ?? "", (string?)item["metadata"]?["name"] ?? "");
                    found[key.Path] = (key, item);
                }
                next = (string?)answer.Body["metadata"]?["continue"] ?? "";
            }
            while (next.Length > 0);
        }
        return found;
    }

    private static bool IsRecord(ApiResource resource) =>
        resource.Plural == "events" || Records.Contains(
            resource.Group.Length == 0 ? resource.Plural : $"{resource.Plural}.{resource.Group}");
}
