using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;

namespace Hive.Transfer.Copying;

/// <summary>Sends one request that changes the target.</summary>
internal delegate Task<ApiAnswer> ApiWriter(HttpMethod method, string path, JsonNode body, string type);

/// <summary>The copy of one object: it is created, gets its status and owners, and at last its field managers.</summary>
internal sealed class SingleCopy(SavedObject saved, ApiWriter send)
{
    private const string Query = "?fieldManager=" + CopyForms.Manager;

    private readonly List<string> _losses = [];

    /// <summary>The Service to send again, without what the server has refused.</summary>
    private SavedObject? _reduced;

    public SavedObject Saved => saved;

    public CopyStage Stage { get; } = CopyOrder.StageOf(saved);

    /// <summary>Null if the cluster does not serve the kind.</summary>
    public ApiResource? Resource { get; set; }

    /// <summary>The object in the target. Only this copy may read it, because other threads work on other copies.</summary>
    public SavedObject? Present { get; set; }

    /// <summary>Null until the copy has ended.</summary>
    public CopyResult? Result { get; private set; }

    /// <summary>True once the object was created, or compared with the one in the target.</summary>
    public bool IsBegun { get; set; }

    public bool IsOpen => IsBegun && Result is null;

    public string Path => Resource!.ObjectPath(saved.Namespace, saved.Name);

    public void End(CopyOutcome outcome, string note = "") => Result = new CopyResult(saved, outcome, note);

    /// <summary>Returns the refusal if the object exists. A Service that gave up an address is neither present nor ended.</summary>
    public async Task<ApiAnswer?> CreateAsync(JsonArray? owners)
    {
        SavedObject sent = _reduced ?? CopyForms.Held(saved);
        if (owners is { Count: > 0 }) sent.Metadata["ownerReferences"] = owners;
        string path = $"{Resource!.CollectionPath(saved.Namespace)}?fieldManager={Uri.EscapeDataString(CopyForms.Creator(saved))}";
        ApiAnswer answer = await send(HttpMethod.Post, path, sent.Json, KubernetesClient.Json);
        if (answer.Reason == "AlreadyExists") return answer;
        if (answer.Code == 422 && saved.Type == "Service" && CopyForms.GiveUpAllocation(sent, answer.Body) is { } loss)
        {
            _losses.Add(loss);
            _reduced = sent;
        }
        else if (Take(answer)) await WriteStatusAsync();
        return null;
    }

    /// <summary>Continues, compares or replaces the object that the target has already.</summary>
    public async Task MeetAsync(bool overwrites)
    {
        _losses.Clear();
        if (CopyForms.IsUnfinished(saved, Present!))
        {
            await WriteStatusAsync();
            return;
        }
        if (CopyForms.Replacement(saved, Present!) is not { } next || CopyForms.HaveSameContent(next, Present!.Json))
        {
            End(CopyOutcome.Present);
            return;
        }
        // Two servers may fill in other defaults, so the target says whether anything would change.
        next["metadata"].Drop("resourceVersion");
        ApiAnswer tried = await ReplaceAsync(next, "&dryRun=All");
        if (tried is { Ok: true, Body: { } would } && CopyForms.HaveSameContent(would, Present.Json)) End(CopyOutcome.Present);
        else if (overwrites || CopyForms.IsPlaceholder(Present)) Take(await ReplaceAsync(next, ""));
        else if (tried.Code == 0) Take(tried);
        else End(CopyOutcome.Differs);
    }

    /// <param name="owners">The references with the UIDs that the owners have in the target.</param>
    public async Task FinishAsync(JsonArray owners)
    {
        JsonObject[] had = [.. Present!.Owners];
        static bool IsSame(JsonNode? left, JsonNode? right) => $"{left?["uid"]}" == $"{right?["uid"]}";
        if (owners.Any(owner => !had.Any(other => IsSame(owner, other))))
        {
            foreach (JsonObject other in had.Where(other => !owners.Any(owner => IsSame(owner, other)))) owners.Add(other.DeepClone());
            if (!await PatchAsync(new JsonObject { ["metadata"] = new JsonObject { ["ownerReferences"] = owners } })) return;
        }
        if (CopyForms.Release(saved) is { } release && !await PatchAsync(release, type: KubernetesClient.StrategicMergePatch)) return;
        if (!CopyForms.HaveSameManager(saved, Present) && !await PatchAsync(CopyForms.FieldOwners(saved, Present))) return;
        End(CopyOutcome.Copied, string.Join(", and ", _losses));
    }

    /// <summary>Writes the whole content whatever the present version is, because controllers change the status meanwhile.</summary>
    private Task<ApiAnswer> ReplaceAsync(JsonObject next, string options) => send(HttpMethod.Patch, Path + Query + options,
        new JsonArray(new JsonObject { ["op"] = "replace", ["path"] = "", ["value"] = next.DeepClone() }), "application/json-patch+json");

    private async Task WriteStatusAsync()
    {
        long generation = (long?)Present!.Metadata["generation"] ?? 1;
        if (CopyForms.Status(saved, generation) is not { } status) return;
        // An operator may have written a newer status since an earlier copy was interrupted.
        if (Stage == CopyStage.CustomResources ? HasWrittenStatus(status) : CopyForms.IsFinishedJob(Present)) return;
        await PatchAsync(new JsonObject { ["status"] = status }, "/status");
    }

    private bool HasWrittenStatus(JsonNode status) => JsonNode.DeepEquals(Present!.Json["status"], status)
        || Present.Metadata.Items("managedFields").Any(entry => entry["fieldsV1"]?["f:status"] is not null);

    private async Task<bool> PatchAsync(JsonObject patch, string subresource = "", string type = KubernetesClient.MergePatch)
    {
        ApiAnswer answer = await send(HttpMethod.Patch, Path + subresource + Query, patch, type);
        // A limit of a history, or the time to live of a Job, has removed the copy.
        if (answer.Code == 404 && (saved.IsRevision || saved.Type == "Job.batch")) End(CopyOutcome.Copied);
        return Result is null && Take(answer);
    }

    private bool Take(ApiAnswer answer)
    {
        if (answer is { Ok: true, Body: { } body }) Present = new SavedObject(body);
        else End(CopyOutcome.Failed, answer.Message);
        return Result is null;
    }
}
