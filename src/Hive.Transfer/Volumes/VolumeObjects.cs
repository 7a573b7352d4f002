using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations;

namespace Hive.Transfer.Volumes;

/// <summary>Reads and changes the objects around volumes. Each method throws <see cref="VolumeFailure"/> if the server refuses.</summary>
internal sealed class VolumeObjects(KubernetesClient client, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public static JsonObject Demand(ApiAnswer answer) =>
        answer is { Ok: true, Body: { } body } ? body : throw VolumeFailure.Of(answer);

    public static string PathOfPodsOn(string node) => $"/api/v1/pods?fieldSelector={Uri.EscapeDataString("spec.nodeName=" + node)}";

    public static string PathOf<T>(string space, string name = "") where T : HiveObject => PathOf(KindOf<T>.Definition, space, name);

    public static string PathOf(KindDefinition kind, string space, string name = "")
    {
        string root = kind.Group.Length == 0 ? "/api" : $"/apis/{kind.Group}";
        return $"{root}/{kind.Version}{(space.Length > 0 ? $"/namespaces/{Uri.EscapeDataString(space)}" : "")}/{kind.Plural}"
            + (name.Length > 0 ? "/" + Uri.EscapeDataString(name) : "");
    }

    public async Task<T?> FindAsync<T>(string space, string name) where T : HiveObject, new() =>
        await client.GetAsync(PathOf<T>(space, name), cancellation) is { Code: not 404 } answer ? Read<T>(Demand(answer)) : null;

    public async Task<T> GetAsync<T>(string space, string name) where T : HiveObject, new() =>
        Read<T>(Demand(await client.GetAsync(PathOf<T>(space, name), cancellation)));

    public async Task<T[]> ListAsync<T>(string space = "", string query = "") where T : HiveObject, new() =>
        [.. (Demand(await client.GetAsync(PathOf<T>(space) + query, cancellation))["items"] as JsonArray ?? []).Select(Read<T>)];

    public async Task<T> CreateAsync<T>(T value) where T : HiveObject, new() =>
        Read<T>(Demand(await client.CreateAsync(PathOf<T>(value.Metadata.Namespace), HiveJson.ToNode(value), cancellation)));

    /// <summary>Fails if the object has changed since it was read.</summary>
    public async Task<T> ReplaceAsync<T>(T value) where T : HiveObject, new() =>
        Read<T>(Demand(await client.ReplaceAsync(PathOf(value), HiveJson.ToNode(value), cancellation)));

    /// <summary>Fails if the object was replaced by another of its name.</summary>
    /// <param name="notes">Null removes an annotation.</param>
    public async Task<T> AnnotateAsync<T>(T known, params (string Key, string? Value)[] notes) where T : HiveObject, new() =>
        Read<T>(Demand(await PatchAsync(known, new JsonObject { ["uid"] = known.Metadata.Uid }, notes)));

    /// <summary>False if the object has changed since it was read.</summary>
    public async Task<bool> TryAnnotateUnchangedAsync<T>(T known, params (string Key, string? Value)[] notes) where T : HiveObject
    {
        ApiAnswer answer = await PatchAsync(known, new JsonObject { ["resourceVersion"] = known.Metadata.ResourceVersion }, notes);
        if (answer.Code != 409) Demand(answer);
        return answer.Ok;
    }

    /// <summary>Does nothing if the object is gone, or was replaced by another of its name.</summary>
    /// <param name="atOnce">For a pod: the server does not wait for its node.</param>
    public async Task DeleteAsync(HiveObject known, bool atOnce = false)
    {
        var options = new JsonObject { ["preconditions"] = new JsonObject { ["uid"] = known.Metadata.Uid } };
        if (atOnce) options["gracePeriodSeconds"] = 0;
        ApiAnswer answer = await client.DeleteAsync(PathOf(known), options, cancellation);
        if (answer.Code is not (404 or 409)) Demand(answer);
    }

    /// <summary>The pods that have the claim among their volumes, and have not ended.</summary>
    public async Task<Pod[]> UsersAsync(PersistentVolumeClaim claim) => [.. (await ListAsync<Pod>(claim.Namespace))
        .Where(pod => !PodStatuses.HasEnded(pod) && PodClaims.Of(pod).Contains(claim.Name))];

    /// <summary>The claim's volume, which must be of the class <c>local</c>. Null if it has none yet.</summary>
    public async Task<PersistentVolume?> VolumeOfAsync(PersistentVolumeClaim claim)
    {
        if (claim.Status.Phase == PersistentVolumeClaimPhase.Pending) return null;
        PersistentVolume volume = await GetAsync<PersistentVolume>("", claim.Spec.VolumeName);
        return BoundClaim.FindMismatch(claim, volume) is { } problem ? throw new VolumeFailure(problem) : volume;
    }

    /// <param name="otherwise">The message if the time runs out.</param>
    public async Task UntilAsync(Func<Task<bool>> condition, TimeSpan patience, string otherwise)
    {
        long start = TimeProvider.System.GetTimestamp();
        while (!await condition())
        {
            if (TimeProvider.System.GetElapsedTime(start) > patience) throw new VolumeFailure(otherwise);
            await Task.Delay(Pause, TimeProvider.System, cancellation);
        }
    }

    public static T Read<T>(JsonNode? value) where T : HiveObject, new() =>
        HiveJson.Read<T>(HiveJson.WriteNode(value!)).Value ?? throw new VolumeFailure("the server's answer cannot be read");

    private static string PathOf(HiveObject value) => PathOf(KindCatalog.BuiltIn.Of(value), value.Namespace, value.Name);

    private Task<ApiAnswer> PatchAsync<T>(T known, JsonObject metadata, (string Key, string? Value)[] notes) where T : HiveObject
    {
        metadata["annotations"] = new JsonObject(notes.Select(note => KeyValuePair.Create(note.Key, (JsonNode?)note.Value)));
        return client.PatchAsync(PathOf(known), new JsonObject { ["metadata"] = metadata }, KubernetesClient.MergePatch, cancellation);
    }
}
