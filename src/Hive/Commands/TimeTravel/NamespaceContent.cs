using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Configuration;
using Hive.Context;
using Hive.Transfer.Copying;

namespace Hive.Commands.TimeTravel;

/// <summary>Identifies an object.</summary>
internal sealed record ObjectKey(ApiResource Resource, string Namespace, string Name)
{
    public string Path => Resource.ObjectPath(Namespace, Name);

    public bool IsNamespace => Resource is { Group: "", Plural: "namespaces" };

    public bool IsDefinition => Resource is { Group: "apiextensions.k8s.io", Plural: "customresourcedefinitions" };

    /// <summary>The words that name it in a command.</summary>
    public ShellCommand Words => Namespace is "" ? ShellCommand.Of($"{this}") : ShellCommand.Of($"-n {Namespace} {this}");

    /// <summary><c>deployment.apps/web</c>.</summary>
    public override string ToString() => $"{Resource.QualifiedSingular}/{Name}";
}

/// <summary>Reads the objects of some kinds, at any time.</summary>
/// <param name="namespace">Null: all namespaces.</param>
internal sealed class NamespaceContent(IEnumerable<ApiResource> kinds, string? @namespace)
{
    /// <summary>Kinds that only the cluster writes, and often.</summary>
    private static readonly string[] Records = ["events", "endpoints", "endpointslices.discovery.k8s.io", "leases.coordination.k8s.io",
        "controllerrevisions.apps", "certificatesigningrequests.certificates.k8s.io", "volumeattachments.storage.k8s.io",
        "csinodes.storage.k8s.io", "csistoragecapacities.storage.k8s.io", "ipaddresses.networking.k8s.io",
        "resourceslices.resource.k8s.io"];

    private readonly SortedSet<string> _forbidden = new(StringComparer.Ordinal);

    /// <summary>The kinds that were skipped because the user may not list them. Null if there are none.</summary>
    public string? Forbidden => _forbidden.Count == 0 ? null : string.Join(", ", _forbidden);

    /// <summary>The namespace counts as empty before its creation, where the user's rights do not reach.</summary>
    public bool IsEmptyBeforeCreation { get; init; }

    /// <summary>False: it is an error if the user may list none of the kinds.</summary>
    public bool MayAllBeForbidden { get; init; }

    /// <summary>The kinds, inside or outside namespaces, that a comparison shows.</summary>
    public static IReadOnlyList<ApiResource> Kinds(ResourceCatalog catalog, bool isNamespaced) =>
        [.. Writable(catalog).Where(kind => kind.Namespaced == isNamespaced && !IsRecord(kind))];

    /// <summary>The kinds that an undo restores.</summary>
    /// <param name="orOutside">Whether those outside namespaces count too.</param>
    public static IReadOnlyList<ApiResource> Copied(ResourceCatalog catalog, bool orOutside = false) =>
        [.. Writable(catalog).Where(kind => (kind.Namespaced || orOutside) && !DerivedObjects.IsDerived(TypeOf(kind)))];

    /// <inheritdoc cref="SavedObject.Type"/>
    public static string TypeOf(ApiResource kind) => kind.Group.Length == 0 ? kind.Kind : $"{kind.Kind}.{kind.Group}";

    public bool IsForbidden(string resource) => _forbidden.Contains(resource);

    /// <summary>
    /// Each object with its two states, sorted by path. One that was a controller's at either time is
    /// left out, because it would seem to be new or deleted.
    /// </summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    public async Task<(ObjectKey Key, JsonObject? Then, JsonObject? Now)[]> CompareAsync(
        CommandContext older, CommandContext newer, CancellationToken cancellation)
    {
        var byType = kinds.DistinctBy(TypeOf).ToDictionary(TypeOf);
        ObjectKey KeyOf(SavedObject item) => new(byType[item.Type], item.Namespace, item.Name);
        ILookup<ObjectKey, SavedObject> then = (await ReadAsync(older, cancellation)).ToLookup(KeyOf);
        ILookup<ObjectKey, SavedObject> now = (await ReadAsync(newer, cancellation)).ToLookup(KeyOf);
        return [.. then.Concat(now).Select(same => same.Key).Distinct().Where(key => !then[key].Concat(now[key]).Any(IsOfController))
            .OrderBy(key => key.Path, StringComparer.Ordinal)
            .Select(key => (key, then[key].FirstOrDefault()?.Json, now[key].FirstOrDefault()?.Json))];
    }

    /// <exception cref="UsageException">A kind could not be listed, or the user may list none.</exception>
    public async Task<List<SavedObject>> ReadAsync(CommandContext context, CancellationToken cancellation)
    {
        async Task<ApiAnswer> GetAsync(string path, CancellationToken token)
        {
            ApiAnswer answer = await context.Client.GetAsync(path, token);
            // The user has not asked for this kind, so its deprecation is no news.
            string[] warnings = [.. answer.Warnings.Where(text => !text.Contains("is deprecated", StringComparison.Ordinal))];
            PastCluster.Warn(answer with { Warnings = warnings });
            return answer;
        }
        var found = new List<SavedObject>();
        foreach (ApiResource kind in kinds.Where(kind => !IsForbidden(NameOf(kind))))
        {
            var (objects, failure) = await PagedList.ReadAsync(GetAsync, kind, @namespace, cancellation);
            if (failure is not null && !MeansNone(kind, failure))
            {
                throw new UsageException($"{kind.Plural} cannot be listed: {failure.Message}");
            }
            found.AddRange(objects);
        }
        return found;
    }

    private bool MeansNone(ApiResource kind, ApiAnswer failure) => failure.Code switch
    {
        // The kind may not have existed at that time.
        404 => true,
        403 => Skips(kind),
        410 => IsEmptyBeforeCreation && failure.Message.EndsWith(Api.Http.ApiRequest.BeforeNamespace, StringComparison.Ordinal),
        _ => false,
    };

    private static IEnumerable<ApiResource> Writable(ResourceCatalog catalog) => catalog.Resources
        .Where(kind => kind.Verbs.Contains("list") && kind.Verbs.Contains("create")).DistinctBy(kind => (kind.Group, kind.Plural));

    /// <summary>What belongs to one pod may start anew with the next one.</summary>
    private static bool IsOfController(SavedObject item) =>
        item.Controller is not null && (!item.HoldsData || item.Owners.Any(owner => SavedObject.TypeOf(owner) == "Pod"));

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
