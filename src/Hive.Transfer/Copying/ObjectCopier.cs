using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Hive.Client.Connections;
using Hive.Client.Kubernetes;

namespace Hive.Transfer.Copying;

/// <summary>
/// Creates saved objects in a cluster. They get new UIDs, and keep their owners and field managers. A reference is written only when
/// its owner exists, so the garbage collector never sees a missing one. A copy can be repeated at any point: it finishes what an
/// earlier one began, and leaves other existing objects alone.
/// </summary>
internal sealed class ObjectCopier
{
    /// <summary>Requests at the same time. The store commits those that arrive together with one write to the disk.</summary>
    private const int Parallelism = 32;

    /// <summary>
    /// Services that are created at the same time. The server repeats an allocation if any Service was written meanwhile, so they are
    /// also finished only after the last one was created.
    /// </summary>
    private const int Allocations = 2;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250), DefinitionTimeout = TimeSpan.FromSeconds(30);

    private readonly KubernetesClient _client;
    private readonly CopyOptions _options;
    private readonly CancellationToken _cancellation;
    private readonly SingleCopy[] _copies;
    private readonly Dictionary<string, SingleCopy> _byOldUid;

    /// <summary>The UID in the target for each saved UID. Null for an owner that is neither saved nor in the target.</summary>
    private readonly ConcurrentDictionary<string, string?> _uids = new(StringComparer.Ordinal);
    private readonly HashSet<NeededService> _serving = [];
    private ResourceCatalog _catalog = new([]);
    private TimeSpan _patience;
    private volatile ApiAnswer? _unreachable;
    private int _sent;

    private ObjectCopier(KubernetesClient client, IEnumerable<SavedObject> objects, CopyOptions options, CancellationToken cancellation)
    {
        (_client, _options, _cancellation, _patience) = (client, options, cancellation, options.Patience);
        _copies = [.. objects.Select(item => new SingleCopy(item, SendAsync))];
        _byOldUid = _copies.DistinctBy(copy => copy.Saved.Uid).ToDictionary(copy => copy.Saved.Uid, StringComparer.Ordinal);
    }

    /// <param name="saved">Objects as an API server returned them, in any order.</param>
    /// <returns>One result for each object.</returns>
    public static async Task<IReadOnlyList<CopyResult>> CopyAsync(
        KubernetesClient client, IReadOnlyList<SavedObject> saved, CopyOptions options, CancellationToken cancellation)
    {
        ILookup<bool, SavedObject> derived = saved.ToLookup(new DerivedObjects(saved).Contains);
        var copier = new ObjectCopier(client, derived[false], options, cancellation);
        await copier.RunAsync();
        return [.. copier._copies.Select(copy => copy.Result!), .. derived[true].Select(item => new CopyResult(item, CopyOutcome.Derived))];
    }

    private static bool IsService(SingleCopy copy) => copy.Saved.Type == "Service";

    private async Task RunAsync()
    {
        await SurveyAsync([.. _copies.Where(copy => copy.Stage == CopyStage.Definitions)]);
        await RunStagesAsync(CopyStage.Definitions, CopyStage.Definitions, _ => true);
        await SurveyAsync([.. _copies.Where(copy => copy.Stage != CopyStage.Definitions)]);
        await FindOtherOwnersAsync();
        await RunStagesAsync(CopyStage.Basics, CopyStage.Dependents, _ => true);
        HoldBackIncompleteNamespaces();
        await RunStagesAsync(CopyStage.CustomResources, CopyStage.PodRules, _ => true);

        NeededService[] mutators = [.. _copies.Where(copy => copy.IsOpen).SelectMany(copy => CopyOrder.PodMutators(copy.Saved))];
        bool IsEarly(SingleCopy copy) => mutators.Any(service => service.Namespace == copy.Saved.Namespace);
        await RunStagesAsync(CopyStage.Revisions, CopyStage.Workloads, IsEarly);
        await AwaitServicesAsync(mutators);
        await RunStagesAsync(CopyStage.Revisions, CopyStage.Workloads, copy => !IsEarly(copy));

        await AwaitServicesAsync([.. _copies.Where(copy => copy.Result is null).SelectMany(copy => CopyOrder.Needs(copy.Saved))]);
        await RunStagesAsync(CopyStage.Guards, CopyStage.Guards, copy => !MissingServices(copy).Any());
        foreach (SingleCopy copy in _copies.Where(copy => copy.Result is null)) copy.End(CopyOutcome.Waits, WhyItWaits(copy));
    }

    private string WhyItWaits(SingleCopy copy)
    {
        if (MissingServices(copy).ToArray() is not [var service, ..]) return "its owner was not copied";
        return $"the Service {service} has no ready pod"
            + (CopyOrder.IsWebhook(copy.Saved) ? ", so requests pass without the webhook" : "");
    }

    private IEnumerable<NeededService> MissingServices(SingleCopy copy) => CopyOrder.Needs(copy.Saved).Except(_serving);

    /// <summary>A StatefulSet would start on a new, empty claim, and an operator would make new passwords.</summary>
    private void HoldBackIncompleteNamespaces()
    {
        Dictionary<string, SavedObject> missing = _copies
            .Where(copy => copy is { Present: null, Saved.Type: "PersistentVolumeClaim" or "Secret" })
            .Select(copy => copy.Saved).DistinctBy(item => item.Namespace).ToDictionary(item => item.Namespace, StringComparer.Ordinal);
        foreach (SingleCopy copy in _copies.Where(copy => copy is { Result: null, Present: null, Stage: >= CopyStage.CustomResources }))
        {
            if (missing.TryGetValue(copy.Saved.Namespace, out SavedObject? item)) copy.End(CopyOutcome.Waits, $"{item} was not copied");
        }
    }

    private async Task RunStagesAsync(CopyStage first, CopyStage last, Func<SingleCopy, bool> takesPart)
    {
        for (CopyStage stage = first; stage <= last; stage++)
        {
            SingleCopy[] left = [.. _copies.Where(copy => copy.Stage == stage && takesPart(copy))];
            // A Service gets another address only after all others have taken theirs.
            for (; left.Length > 0; left = [.. left.Where(copy => copy is { Result: null, Present: null })])
            {
                ILookup<bool, SingleCopy> allocating = left.ToLookup(IsService);
                await Task.WhenAll(ForEachAsync(allocating[false], BeginAsync), ForEachAsync(allocating[true], BeginAsync, Allocations));
            }
            await ForEachAsync(_copies.Where(copy => copy.IsOpen), TryFinishAsync);
        }
    }

    private async Task BeginAsync(SingleCopy copy)
    {
        if (copy.Result is null && copy.Present is null) await CreateAsync(copy);
        else if (copy.Result is null) await copy.MeetAsync(_options.Overwrites);
        if (copy is { Result: null, Present: null }) return;
        if (copy.Present is { } present) _uids[copy.Saved.Uid] = present.Uid;
        copy.IsBegun = true;
        if (!IsService(copy)) await TryFinishAsync(copy);
        _options.Progress?.Invoke(Interlocked.Increment(ref _sent), _copies.Length);
    }

    private async Task CreateAsync(SingleCopy copy)
    {
        // The existing workload has a history of its own.
        if (copy.Saved.IsRevision && _byOldUid.GetValueOrDefault($"{copy.Saved.Controller!["uid"]}") is not { Present: null }
            && !_options.Overwrites)
        {
            copy.End(CopyOutcome.Derived);
            return;
        }
        if (await copy.CreateAsync(OwnersOf(copy)) is not { } exists) return;
        if (await _client.GetAsync(copy.Path, _cancellation) is { Ok: true, Body: { } body })
        {
            copy.Present = new SavedObject(body);
            await copy.MeetAsync(_options.Overwrites);
        }
        else copy.End(CopyOutcome.Failed, exists.Message);
    }

    private Task TryFinishAsync(SingleCopy copy) =>
        copy.IsOpen && !MissingServices(copy).Any() && OwnersOf(copy) is { } owners ? copy.FinishAsync(owners) : Task.CompletedTask;

    /// <summary>Null while an owner is still to be created.</summary>
    private JsonArray? OwnersOf(SingleCopy copy)
    {
        var owners = new JsonArray();
        foreach (JsonObject owner in copy.Saved.Owners)
        {
            if (!_uids.TryGetValue($"{owner["uid"]}", out string? uid)) return null;
            if (uid is null) continue;
            JsonNode mapped = owner.DeepClone();
            mapped["uid"] = uid;
            owners.Add(mapped);
        }
        return owners;
    }

    /// <summary>Finds the resource of each object, and the objects that the target has.</summary>
    private async Task SurveyAsync(SingleCopy[] copies)
    {
        await LearnKindsAsync(copies);
        foreach (SingleCopy copy in copies.Where(copy => copy.Result is null))
        {
            copy.Resource = _catalog.FindKind(copy.Saved.ApiVersion, copy.Saved.Kind);
            if (copy.Resource is null) copy.End(CopyOutcome.Failed, $"the cluster does not serve this kind in {copy.Saved.ApiVersion}");
        }
        await ForEachAsync(copies.Where(copy => copy.Result is null).GroupBy(copy => copy.Resource!), async same =>
        {
            string? space = same.Select(copy => copy.Saved.Namespace).Distinct().ToArray() is [var only] ? only : null;
            var (objects, failure) = await PagedList.ReadAsync(PagedList.ReaderOf(_client), same.Key, space, _cancellation);
            var present = objects.ToDictionary(item => item.Key);
            foreach (SingleCopy copy in same)
            {
                if (failure is not null) copy.End(CopyOutcome.Failed, failure.Message);
                else if ((copy.Present = present.GetValueOrDefault(copy.Saved.Key)) is { } found) _uids[copy.Saved.Uid] = found.Uid;
            }
        });
    }

    /// <summary>Waits until the kinds of the copied definitions are served.</summary>
    private async Task LearnKindsAsync(SingleCopy[] copies)
    {
        HashSet<string> defined = [.. _copies.Where(copy => copy is { Saved.Type: CopyOrder.Definition, Present: not null })
            .Select(copy => CopyOrder.DefinedType(copy.Saved))];
        SavedObject[] custom =
            [.. copies.Select(copy => copy.Saved).Where(item => defined.Contains(item.Type)).DistinctBy(item => item.Type)];
        for (long start = TimeProvider.System.GetTimestamp(); ; await Task.Delay(Pause, _cancellation))
        {
            var (catalog, failure) = await ResourceCatalog.LearnAsync(_client, _cancellation);
            if (catalog is null)
            {
                foreach (SingleCopy copy in copies) copy.End(CopyOutcome.Failed, failure!.Message);
                return;
            }
            _catalog = catalog;
            if (custom.All(item => catalog.FindKind(item.ApiVersion, item.Kind) is not null)) return;
            if (TimeProvider.System.GetElapsedTime(start) > DefinitionTimeout) return;
        }
    }

    /// <summary>An owner that is not among the saved objects counts if the target has one with its name.</summary>
    private Task FindOtherOwnersAsync() => ForEachAsync(_copies
        .SelectMany(copy => copy.Saved.Owners.Select(owner => (Uid: $"{owner["uid"]}", Owner: owner, copy.Saved.Namespace)))
        .Where(found => !_byOldUid.ContainsKey(found.Uid)).DistinctBy(found => found.Uid), async found =>
        {
            ApiResource? resource = _catalog.FindKind($"{found.Owner["apiVersion"]}", $"{found.Owner["kind"]}");
            ApiAnswer? answer = resource is null || _unreachable is not null ? null
                : await _client.GetAsync(resource.ObjectPath(found.Namespace, $"{found.Owner["name"]}"), _cancellation);
            if (answer is null or { Ok: true } or { Code: 404 }) _uids[found.Uid] = (string?)answer?.Body?["metadata"]?["uid"];
        });

    private async Task AwaitServicesAsync(NeededService[] services)
    {
        long start = TimeProvider.System.GetTimestamp();
        for (bool isFirst = true; _unreachable is null; isFirst = false)
        {
            foreach (NeededService service in services.Except(_serving).ToArray())
            {
                if (await ServesAsync(service)) _serving.Add(service);
            }
            if (services.All(_serving.Contains) || TimeProvider.System.GetElapsedTime(start) >= _patience) break;
            if (isFirst) _options.Waiting?.Invoke($"Waiting for the pods of {string.Join(", ", services.Except(_serving))}");
            await Task.Delay(Pause, _cancellation);
        }
        _patience -= TimeProvider.System.GetElapsedTime(start);
    }

    private async Task<bool> ServesAsync(NeededService service)
    {
        string space = $"namespaces/{Uri.EscapeDataString(service.Namespace)}", name = Uri.EscapeDataString(service.Name);
        ApiAnswer slices = await _client.GetAsync(
            $"/apis/discovery.k8s.io/v1/{space}/endpointslices?labelSelector=kubernetes.io/service-name%3D{name}", _cancellation);
        return slices.Body.Items("items").SelectMany(slice => slice.Items("endpoints"))
            .Any(end => $"{end["conditions"]?["ready"]}" != "false")
            || $"{(await _client.GetAsync($"/api/v1/{space}/services/{name}", _cancellation)).Body?["spec"]?["type"]}" == "ExternalName";
    }

    /// <summary>Once no queen could be reached, all further requests fail at once.</summary>
    private async Task<ApiAnswer> SendAsync(HttpMethod method, string path, JsonNode body, string type)
    {
        ApiAnswer answer = _unreachable ?? await _client.SendAsync(method, path, body, type, KubernetesClient.Json, _cancellation);
        if (answer.Fate == Fate.NotDone) _unreachable = answer;
        return answer;
    }

    private Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> step, int atOnce = Parallelism) => Parallel.ForEachAsync(
        items.ToArray(), new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = _cancellation },
        (item, _) => new ValueTask(step(item)));
}
