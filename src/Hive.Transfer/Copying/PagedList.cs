using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;

namespace Hive.Transfer.Copying;

/// <summary>Sends a GET request to an API server. Code that has only this cannot change the cluster.</summary>
internal delegate Task<ApiAnswer> ApiReader(string path, CancellationToken cancellation);

/// <summary>Reads a collection in pages.</summary>
internal static class PagedList
{
    private const int PageObjects = 500;

    public static ApiReader ReaderOf(KubernetesClient client) => (path, cancellation) => client.GetAsync(path, cancellation);

    /// <param name="space">Null: all namespaces.</param>
    /// <returns>The objects, or the answer that ended the reading.</returns>
    public static async Task<(List<SavedObject> Objects, ApiAnswer? Failure)> ReadAsync(
        ApiReader get, ApiResource resource, string? space, CancellationToken cancellation)
    {
        var objects = new List<SavedObject>();
        string next = "";
        do
        {
            string query = $"?limit={PageObjects}{(next.Length > 0 ? "&continue=" : "")}{Uri.EscapeDataString(next)}";
            ApiAnswer page = await get(resource.CollectionPath(space) + query, cancellation);
            if (!page.Ok || page.Body is null) return ([], page);
            JsonObject[] items = [.. page.Body.Items("items")];
            (page.Body["items"] as JsonArray)?.Clear();
            foreach (JsonObject item in items)
            {
                // The items of a list of built-in objects do not name their kind.
                item.Drop("apiVersion", "kind");
                item.Insert(0, "apiVersion", resource.GroupVersion);
                item.Insert(1, "kind", resource.Kind);
                objects.Add(new SavedObject(item));
            }
            next = $"{page.Body["metadata"]?["continue"]}";
        }
        while (next.Length > 0);
        return (objects, null);
    }
}
