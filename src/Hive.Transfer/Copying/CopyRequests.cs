using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Timeline;

namespace Hive.Transfer.Copying;

/// <param name="Path">With a query.</param>
internal sealed record CopyRequest(HttpMethod Method, string Path, JsonNode Body, string Type = KubernetesClient.Json);

/// <summary>The requests for one object. The check and the copy send the same ones. Pure.</summary>
internal sealed class CopyRequests(ApiResource resource, SavedObject item, CopyChoices choices)
{
    private const string Unfinished = "?fieldManager=" + CopyForms.Manager;

    public string Path => resource.ObjectPath(item.Namespace, item.Name);

    /// <summary>The server stores the field managers of such a request as they are sent.</summary>
    private string Whole => choices.IsUndo ? RestoreRequest.Query : Unfinished + "&keepOwners=true";

    /// <param name="isWhole">True if no further request follows.</param>
    public CopyRequest Create(SavedObject sent, bool isWhole)
    {
        if (choices.IsUndo && CopyForms.ChosenNode(item) is { } node) sent.Spec["nodeName"] = node;
        if (isWhole) sent.Metadata["managedFields"] = CopyForms.Managers(item, sent);
        return new(HttpMethod.Post, resource.CollectionPath(item.Namespace) + (isWhole ? Whole : Unfinished), sent.Json);
    }

    public CopyRequest Replace(SavedObject present)
    {
        JsonObject next = CopyForms.Replacement(item, present, choices.IsUndo)!;
        next["metadata"]!["managedFields"] = RestoreRequest.Managers(CopyForms.Managers(item, present), present.Json);
        return new(HttpMethod.Put, Path + Whole, next);
    }

    public CopyRequest Patch(JsonObject patch, string subresource = "", string type = KubernetesClient.MergePatch) =>
        new(HttpMethod.Patch, Path + subresource + Unfinished, patch, type);

    /// <summary>Removes the reference to one owner.</summary>
    public CopyRequest Free(SavedObject present, string ownerUid)
    {
        SavedObject next = present.Clone();
        (next.Metadata["ownerReferences"] as JsonArray)?.RemoveAll(owner => $"{owner?["uid"]}" == ownerUid);
        return new(HttpMethod.Put, Path + Whole, next.Json);
    }

    /// <summary>Deletes only the object that was shown, and not a newer one with its name.</summary>
    public CopyRequest Delete(bool isDryRun)
    {
        var options = new JsonObject { ["propagationPolicy"] = "Background", ["preconditions"] = new JsonObject { ["uid"] = item.Uid } };
        // A server that gets options in the body ignores the query.
        if (isDryRun) options["dryRun"] = new JsonArray("All");
        return new(HttpMethod.Delete, Path + "?propagationPolicy=Background", options);
    }
}
