using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Transfer.Copying;

namespace Hive.Transfer.Moving;

/// <summary>The objects of a cluster.</summary>
/// <param name="Unread">The custom resources that the server could not list, each with its error.</param>
internal sealed record ClusterContent(IReadOnlyList<SavedObject> Objects, IReadOnlyList<(string Resource, string Error)> Unread)
{
    /// <summary>Few, because the cluster is in use.</summary>
    private const int Parallelism = 4;

    /// <summary>Reads every resource that can be copied. It uses the discovery that all releases of Kubernetes have.</summary>
    /// <param name="progress">Gets the number of resources that were read, and of all.</param>
    /// <exception cref="ReadFailure">The cluster cannot be reached, or refuses a request.</exception>
    public static async Task<ClusterContent> ReadAsync(ApiReader get, Action<int, int>? progress, CancellationToken cancellation)
    {
        List<SavedObject> definitions = await ListAsync(get, KindOf<CustomResourceDefinition>.Definition, cancellation);
        List<SavedObject> apis = await ListAsync(get, KindOf<APIService>.Definition, cancellation);
        // The server of an aggregated API keeps its own objects, and may be away.
        HashSet<string> aggregated = [.. apis.Where(api => api.Spec["service"] is not null).Select(api => $"{api.Spec["group"]}")];
        Dictionary<string, string> stored = definitions.ToDictionary(definition => definition.Name, definition =>
            $"{definition.Spec.Items("versions").FirstOrDefault(version => $"{version["storage"]}" == "true")?["name"]}");
        // Objects in their stored version need no conversion webhook, which has no pods yet in the new cluster.
        ApiResource[] resources = [.. (await DiscoverAsync(get, aggregated, cancellation))
            .GroupBy(resource => $"{resource.Plural}.{resource.Group}")
            .Select(versions => versions.FirstOrDefault(one => one.Version == stored.GetValueOrDefault(versions.Key)) ?? versions.First())
            .Where(resource => $"{resource.Kind}.{resource.Group}".TrimEnd('.') is var type
                && type is not (CopyOrder.Definition or CopyOrder.ApiService) && !DerivedObjects.IsDerived(type))];
        var lists = new (List<SavedObject> Objects, ApiAnswer? Failure)[resources.Length];
        int done = 0;
        var options = new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = cancellation };
        await Parallel.ForAsync(0, resources.Length, options, async (at, end) =>
        {
            lists[at] = await PagedList.ReadAsync(get, resources[at], null, end);
            if (lists[at].Failure is { } failure && !(failure.Code >= 500 && stored.ContainsKey(NameOf(resources[at]))))
            {
                throw Explain(NameOf(resources[at]), failure);
            }
            progress?.Invoke(Interlocked.Increment(ref done), resources.Length);
        });
        return new ClusterContent([.. definitions, .. apis, .. lists.SelectMany(list => list.Objects)],
            [.. resources.Zip(lists).Where(pair => pair.Second.Failure is not null)
                .Select(pair => (NameOf(pair.First), pair.Second.Failure!.Message))]);
    }

    /// <summary>All objects of a built-in kind.</summary>
    /// <exception cref="ReadFailure">They cannot be read.</exception>
    public static async Task<List<SavedObject>> ListAsync(ApiReader get, KindDefinition kind, CancellationToken cancellation)
    {
        var resource = new ApiResource(kind.Group, kind.Version, kind.Plural, "", kind.Kind, kind.Namespaced, [], [], []);
        var (objects, failure) = await PagedList.ReadAsync(get, resource, null, cancellation);
        return failure is null ? objects : throw Explain(kind.Plural, failure);
    }

    /// <exception cref="ReadFailure">There is no answer, or it is an error.</exception>
    public static async Task<JsonObject> GetAsync(ApiReader get, string path, CancellationToken cancellation)
    {
        ApiAnswer answer = await get(path, cancellation);
        return answer is { Ok: true, Body: { } body } ? body : throw Explain(path, answer);
    }

    private static string NameOf(ApiResource resource) => $"{resource.Plural}.{resource.Group}".TrimEnd('.');

    private static ReadFailure Explain(string what, ApiAnswer answer) => new($"cannot read {what}: {answer.Message}" + answer.Code switch
    {
        401 or 403 => ". Use the credentials of a user who may list all objects, with Secrets",
        410 => ". Run the command again",
        _ => "",
    });

    /// <summary>The resources that can be listed and created, with the preferred version of each group first.</summary>
    private static async Task<List<ApiResource>> DiscoverAsync(ApiReader get, HashSet<string> skipped, CancellationToken cancellation)
    {
        IEnumerable<(string Group, string Version)> versions = (await GetAsync(get, "/apis", cancellation)).Items("groups")
            .Where(group => !skipped.Contains($"{group["name"]}"))
            .SelectMany(group => group.Items("versions").Select(version => ($"{group["name"]}", $"{version["version"]}")));
        var found = new List<ApiResource>();
        foreach (var (group, version) in versions.Prepend(("", "v1")))
        {
            JsonObject list = await GetAsync(get, group.Length == 0 ? "/api/v1" : $"/apis/{group}/{version}", cancellation);
            found.AddRange(list.Items("resources")
                .Select(one => new ApiResource(group, version, $"{one["name"]}", "", $"{one["kind"]}",
                    $"{one["namespaced"]}" == "true", [], [],
                    [.. (one["verbs"] as JsonArray ?? []).Select(verb => $"{verb}")]))
                .Where(resource => !resource.Plural.Contains('/') && resource.Verbs.Contains("list") && resource.Verbs.Contains("create")));
        }
        return found;
    }
}
