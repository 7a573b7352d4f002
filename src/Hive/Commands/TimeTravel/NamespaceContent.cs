using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Timeline;

namespace Hive.Commands.TimeTravel;

/// <summary>Identifies an object.</summary>
internal sealed record ObjectKey(ApiResource Resource, string Namespace, string Name)
{
    public string Path => Resource.ObjectPath(Namespace, Name);

    public bool IsNamespace => Resource is { Group: "", Plural: "namespaces" };

    public bool IsClaim => Resource is { Group: "", Plural: "persistentvolumeclaims" };

    /// <summary>A controller would create such an object again, but not with the same password or data.</summary>
    public bool HoldsData => IsClaim || Resource is { Group: "", Plural: "secrets" };

    public bool IsDefinition => Resource is { Group: "apiextensions.k8s.io", Plural: "customresourcedefinitions" };

    /// <summary>The words that name it in a command.</summary>
    public string Words => Namespace is "" or "default" ? $"{this}" : $"-n {Namespace} {this}";

    /// <summary><c>deployment.apps/web</c>.</summary>
    public override string ToString() => $"{Resource.QualifiedSingular}/{Name}";
}

/// <summary>
/// Reads the objects that users have created. Leaves out those that controllers create and will
/// create again.
/// </summary>
/// <param name="namespace">Null: all namespaces.</param>
internal sealed class NamespaceContent(IEnumerable<ApiResource> kinds, string? @namespace)
{
    private const int PageSize = 500;

    /// <summary>Kinds that only the cluster writes, and often.</summary>
    private static readonly string[] Records = ["events", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io",
        "controllerrevisions.apps", "certificatesigningrequests.certificates.k8s.io", "volumeattachments.storage.k8s.io",
        "csinodes.storage.k8s.io", "csistoragecapacities.storage.k8s.io", "ipaddresses.networking.k8s.io"];

    private readonly SortedSet<string> _forbidden = new(StringComparer.Ordinal);
    private readonly HashSet<string> _derived = new(StringComparer.Ordinal);

    /// <summary>The kinds that were skipped because the user may not list them. Null if there are none.</summary>
    public string? Forbidden => _forbidden.Count == 0 ? null : string.Join(", ", _forbidden);

    /// <summary>The namespace counts as empty before its creation, where the user's rights do not reach.</summary>
    public bool IsEmptyBeforeCreation { get; init; }

    /// <summary>False: it is an error if the user may list none of the kinds.</summary>
    public bool MayAllBeForbidden { get; init; }

    /// <summary>All kinds, inside or outside namespaces, that can be read and created.</summary>
    public static IReadOnlyList<ApiResource> Kinds(ResourceCatalog catalog, bool isNamespaced) =>
    [
        .. catalog.Resources.Where(resource => resource.Namespaced == isNamespaced && resource.Verbs.Contains("list")
                && resource.Verbs.Contains("create") && !IsRecord(resource))
            .DistinctBy(resource => (resource.Group, resource.Plural)),
    ];

    /// <summary>
    /// Each object with its two states, sorted by path. One that was a controller's at either time is
    /// left out, because it would seem to be new or deleted.
    /// </summary>
    /// <exception cref="UsageException">A kind could not be listed, or the user may list none.</exception>
    public async Task<RestoreStep[]> CompareAsync(CommandContext older, CommandContext newer, CancellationToken cancellation)
    {
        var then = await ReadAsync(older, cancellation);
        var now = await ReadAsync(newer, cancellation);
        return [.. then.Keys.Union(now.Keys).Except(_derived).Order(StringComparer.Ordinal).Select(path => new RestoreStep(
            (then.TryGetValue(path, out var old) ? old : now[path]).Key, old.Value, now.GetValueOrDefault(path).Value))];
    }

    private async Task<SortedDictionary<string, (ObjectKey Key, JsonObject Value)>> ReadAsync(
        CommandContext context, CancellationToken cancellation)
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
                if (answer.Code == 404 || (answer.Code == 403 && Skips(kind))) break;
                if (answer.Code == 410 && IsEmptyBeforeCreation
                    && answer.Message.EndsWith(Api.Http.ApiRequest.BeforeNamespace, StringComparison.Ordinal))
                {
                    break;
                }
                PastCluster.Warn(answer);
                if (!answer.Ok || answer.Body is null) throw new UsageException($"{kind.Plural} cannot be listed: {answer.Message}");
                foreach (JsonObject item in (answer.Body["items"] as JsonArray ?? []).OfType<JsonObject>())
                {
                    var key = new ObjectKey(kind, (string?)item["metadata"]?["namespace"] ?? "", (string?)item["metadata"]?["name"] ?? "");
                    if (IsDerived(key, item))
                    {
                        _derived.Add(key.Path);
                        continue;
                    }
                    item["apiVersion"] = kind.GroupVersion;
                    item["kind"] = kind.Kind;
                    found[key.Path] = (key, item);
                }
                next = (string?)answer.Body["metadata"]?["continue"] ?? "";
            }
            while (next.Length > 0);
        }
        return found;
    }

    /// <summary>What belongs to one pod may start anew with the next one.</summary>
    private static bool IsDerived(ObjectKey key, JsonObject item) => ObjectContent.HasController(item)
        && (!key.HoldsData || item["metadata"]!["ownerReferences"]!.AsArray().Any(owner => (string?)owner?["kind"] == "Pod"));

    private static bool IsRecord(ApiResource resource) => resource.Plural == "events" || Records.Contains(NameOf(resource));

    private static string NameOf(ApiResource resource) =>
        resource.Group.Length == 0 ? resource.Plural : $"{resource.Plural}.{resource.Group}";

    /// <summary>False if no kind would be left.</summary>
    private bool Skips(ApiResource kind)
    {
        _forbidden.Add(NameOf(kind));
        return MayAllBeForbidden || kinds.Any(other => !_forbidden.Contains(NameOf(other)));
    }
}
