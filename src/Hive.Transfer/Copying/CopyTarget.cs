using System.Collections.Concurrent;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Transfer.Volumes;

namespace Hive.Transfer.Copying;

/// <summary>The cluster that gets the objects of a copy.</summary>
internal sealed class CopyTarget(KubernetesClient client, CancellationToken cancellation)
{
    /// <summary>Requests at the same time. The store commits those that arrive together with one write to the disk.</summary>
    private const int Parallelism = 32;

    /// <summary>Maximum number of attempts to write an object whose status changes meanwhile.</summary>
    private const int Attempts = 10;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250), DefinitionTimeout = TimeSpan.FromSeconds(30);

    private volatile ApiAnswer? _unreachable;

    public ResourceCatalog Catalog { get; private set; } = new([]);

    public bool IsUnreachable => _unreachable is not null;

    public static string NotServed(SavedObject item) => $"the cluster does not serve this kind in {item.ApiVersion}";

    /// <summary>True for claims, and for the kinds through which a workload can own them.</summary>
    public static bool LeadsToClaims(ApiResource kind) =>
        (kind.Group, kind.Plural) is ("", "persistentvolumeclaims" or "pods") or ("apps", "replicasets") or ("batch", "jobs");

    public ApiResource? ResourceOf(SavedObject item) => Catalog.FindKind(item.ApiVersion, item.Kind);

    /// <summary>Reads the kinds. It waits a while until those of the given objects are served.</summary>
    /// <exception cref="ReadFailure">The cluster does not answer.</exception>
    public async Task LearnKindsAsync(SavedObject[] awaited)
    {
        for (long start = TimeProvider.System.GetTimestamp(); ; await PauseAsync())
        {
            var (catalog, failure) = await ResourceCatalog.LearnAsync(client, cancellation);
            Catalog = catalog ?? throw new ReadFailure($"cannot get the list of resource types: {failure!.Message}");
            if (awaited.All(item => ResourceOf(item) is not null) || TimeProvider.System.GetElapsedTime(start) > DefinitionTimeout) return;
        }
    }

    /// <summary>Reads what the plan for these objects must know.</summary>
    /// <exception cref="ReadFailure">A kind cannot be listed.</exception>
    public async Task<PresentCluster> ReadAsync(IReadOnlyList<SavedObject> saved)
    {
        string? space = saved.Select(item => item.Namespace).Except([""]).ToArray() is [var only] ? only : null;
        IEnumerable<ApiResource> kinds = saved.DistinctBy(item => item.Type).Where(item => !DerivedObjects.IsDerived(item.Type))
            .Select(ResourceOf).OfType<ApiResource>().Union(Catalog.Resources.Where(LeadsToClaims));
        var found = new ConcurrentBag<List<SavedObject>>();
        await ForEachAsync(kinds, async kind =>
        {
            try
            {
                found.Add(await ListAsync(kind, kind.Namespaced ? space : null));
            }
            catch (ReadFailure) when (!LeadsToClaims(kind))
            {
                // A conversion webhook may have no pods yet. The creation of each object reports the error, or meets the object.
            }
        });
        return new PresentCluster([.. found.SelectMany(objects => objects)]);
    }

    /// <exception cref="ReadFailure">The cluster refuses, or does not answer.</exception>
    public async Task<List<SavedObject>> ListAsync(ApiResource kind, string? space)
    {
        var (objects, failure) = await PagedList.ReadAsync(PagedList.ReaderOf(client), kind, space, cancellation);
        return failure is null ? objects : throw new ReadFailure($"{kind.Plural} cannot be listed: {failure.Message}");
    }

    public async Task<ApiAnswer> GetAsync(string path) => _unreachable ?? await client.GetAsync(path, cancellation);

    /// <summary>Once no queen could be reached, all further requests fail at once.</summary>
    public async Task<ApiAnswer> SendAsync(CopyRequest request)
    {
        ApiAnswer answer = _unreachable
            ?? await client.SendAsync(request.Method, request.Path, request.Body, request.Type, KubernetesClient.Json, cancellation);
        if (answer.Fate == Fate.NotDone) _unreachable = answer;
        return answer;
    }

    public Task<ApiAnswer> TryAsync(CopyRequest request) => SendAsync(request with { Path = request.Path + "&dryRun=All" });

    /// <inheritdoc cref="UpdateAsync"/>
    public Task<(ApiAnswer Answer, SavedObject Before)> ReplaceAsync(CopyStep step, CopyRequests requests, bool isDryRun) =>
        UpdateAsync(requests.Path, step.Present!, now => isDryRun ? TryAsync(requests.Replace(now)) : SendAsync(requests.Replace(now)));

    /// <summary>Repeats an update after a conflict, as long as the object has the content that the plan has seen.</summary>
    public async Task<(ApiAnswer Answer, SavedObject Before)> UpdateAsync(
        string path, SavedObject seen, Func<SavedObject, Task<ApiAnswer>> update)
    {
        ApiAnswer answer = await update(seen);
        for (int attempt = 1; attempt < Attempts && answer.Code == 409; attempt++)
        {
            if (await GetAsync(path) is not { Ok: true, Body: { } body }) break;
            var now = new SavedObject(body);
            if (now.Uid != seen.Uid || !CopyForms.HaveSameContent(seen.Json, body)) break;
            answer = await update(seen = now);
        }
        return (answer, seen);
    }

    /// <inheritdoc cref="DeletedVolumes.ReserveForAsync"/>
    public Task<string?> ReserveVolumeAsync(SavedObject claim, bool isDryRun) =>
        new DeletedVolumes(client, cancellation).ReserveForAsync(VolumeObjects.Read<Objects.PersistentVolumeClaim>(claim.Json), isDryRun);

    public Task PauseAsync(TimeSpan? time = null) => Task.Delay(time ?? Pause, cancellation);

    public Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> step, int atOnce = Parallelism) => Parallel.ForEachAsync(
        items.ToArray(), new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancellation },
        (item, _) => new ValueTask(step(item)));
}
