using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Context;

namespace Hive.Commands.TimeTravel;

/// <summary>
/// Gives restored objects their owners again. They are created without owners, because a restored
/// owner has a new UID, and must find its Secrets and claims when it appears.
/// </summary>
internal sealed class OwnerLinks(CommandContext context, CancellationToken cancellation)
{
    private ResourceCatalog? _catalog;

    /// <summary>Returns what could not be linked, or null.</summary>
    public async Task<string?> RestoreAsync(RestoreStep step)
    {
        if (step is not { Now: null, Then: { } then } || then["metadata"]?["ownerReferences"] is not JsonArray { Count: > 0 } former)
        {
            return null;
        }
        _catalog ??= await context.CatalogAsync(cancellation);
        var owners = new JsonArray();
        string? lack = null;
        foreach (JsonNode owner in former.OfType<JsonNode>())
        {
            if (await FindUidAsync(owner, step.Key.Namespace) is { } uid)
            {
                owners.Add(owner.DeepClone());
                owners[^1]!["uid"] = uid;
            }
            else lack = $"is back without its owner {owner["kind"]} {owner["name"]}, which is missing";
        }
        if (owners.Count == 0) return lack;
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["ownerReferences"] = owners } };
        ApiAnswer linked = await context.Client.PatchAsync(
            step.Key.Path + "?fieldManager=hive-rollback", patch, KubernetesClient.MergePatch, cancellation);
        return linked.Ok ? lack : $"is back without its owners: {linked.Message}";
    }

    private async Task<string?> FindUidAsync(JsonNode owner, string space)
    {
        if (_catalog!.FindKind($"{owner["apiVersion"]}", $"{owner["kind"]}") is not { } kind) return null;
        ApiAnswer found = await context.Client.GetAsync(kind.ObjectPath(space, $"{owner["name"]}"), cancellation);
        JsonNode? metadata = found.Ok ? found.Body?["metadata"] : null;
        return metadata?["deletionTimestamp"] is null ? (string?)metadata?["uid"] : null;
    }
}
