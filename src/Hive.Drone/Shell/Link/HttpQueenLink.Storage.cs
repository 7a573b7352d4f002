using System.Text.Json.Nodes;
using Hive.Client.Kubernetes;
using Hive.Objects;

namespace Hive.Drone.Shell;

public sealed partial class HttpQueenLink
{
    private const string StorageGroup = "/apis/storage.k8s.io/v1", NodeIds = "csi.volume.kubernetes.io/nodeid";

    /// <summary>The uid of the Node that is known to have a CSINode.</summary>
    private string _csiNodeOwner = "";

    public Task<LinkAnswer<CSIDriver>> GetDriverAsync(string name, CancellationToken cancellation) =>
        GetAsync<CSIDriver>($"{StorageGroup}/csidrivers/{Uri.EscapeDataString(name)}", cancellation);

    public Task<LinkAnswer<VolumeAttachment>> GetAttachmentAsync(string name, CancellationToken cancellation) =>
        GetAsync<VolumeAttachment>($"{StorageGroup}/volumeattachments/{Uri.EscapeDataString(name)}", cancellation);

    public async Task<LinkAnswer<bool>> ReportStorageAsync(string node, NodeStorage storage, CancellationToken cancellation)
    {
        LinkAnswer<Node> found = await GetNodeAsync(node, cancellation);
        if (found.Value is not { } known) return LinkAnswer<bool>.Failed(found.Fate, found.Problem);
        string path = $"/api/v1/nodes/{Uri.EscapeDataString(node)}";
        if (!known.Status.VolumesInUse.SequenceEqual(storage.InUse))
        {
            var status = new JsonObject { ["volumesInUse"] = new JsonArray([.. storage.InUse.Select(name => (JsonNode)name)]) };
            if (await PatchStatusAsync(path, known.Metadata, status, cancellation) is { Ok: false } refused) return refused;
        }
        // A provisioner reads the labels as soon as the CSINode names them.
        return await LabelAsync(path, known, storage, cancellation) is { Ok: false } failed
            ? failed
            : await ListDriversAsync(known, storage.Drivers, cancellation);
    }

    public Task<LinkAnswer<bool>> ReportGrowthAsync(PersistentVolumeClaim claim, Quantity size, CancellationToken cancellation) =>
        PatchStatusAsync($"/api/v1/namespaces/{claim.Namespace}/persistentvolumeclaims/{Uri.EscapeDataString(claim.Name)}", claim.Metadata,
            new JsonObject
            {
                ["capacity"] = new JsonObject { [ResourceName.Storage] = size.ToString() },
                ["allocatedResourceStatuses"] = null,
                ["conditions"] = new JsonArray([.. claim.Status.Conditions
                    .Where(condition => !condition.Type.Contains("Resiz", StringComparison.Ordinal)).Select(HiveJson.ToNode)]),
            }, cancellation);

    /// <summary>With the version, a request that arrives late cannot undo a newer one.</summary>
    private Task<LinkAnswer<bool>> PatchStatusAsync(string path, ObjectMeta known, JsonObject status, CancellationToken cancellation) =>
        MergeAsync(path + "/status",
            new JsonObject { ["metadata"] = new JsonObject { ["resourceVersion"] = known.ResourceVersion }, ["status"] = status },
            cancellation);

    private async Task<LinkAnswer<bool>> LabelAsync(string path, Node known, NodeStorage storage, CancellationToken cancellation)
    {
        var (ids, labels) = (new JsonObject(), new JsonObject());
        foreach (CSINodeDriver driver in storage.Drivers) ids[driver.Name] = driver.NodeID;
        foreach ((string key, string value) in storage.Topology.Where(label => known.Metadata.Labels.Get(label.Key) != label.Value))
        {
            labels[key] = value;
        }
        string? text = ids.Count == 0 ? null : ids.ToJsonString();
        if (labels.Count == 0 && known.Metadata.Annotations.Get(NodeIds) == text) return LinkAnswer<bool>.Of(true);
        var metadata = new JsonObject { ["labels"] = labels, ["annotations"] = new JsonObject { [NodeIds] = text } };
        return await MergeAsync(path, new JsonObject { ["metadata"] = metadata }, cancellation);
    }

    /// <summary>As with a kubelet, a node without drivers has a CSINode too. After a failure, the next registration tries again.</summary>
    private async Task EnsureCsiNodeAsync(Node node, CancellationToken cancellation)
    {
        if (_csiNodeOwner == node.Metadata.Uid) return;
        ApiAnswer created = await CreateCsiNodeAsync(node, [], cancellation);
        if (created.Ok || created.Code == 409) _csiNodeOwner = node.Metadata.Uid;
    }

    private Task<ApiAnswer> CreateCsiNodeAsync(Node node, IReadOnlyList<CSINodeDriver> drivers, CancellationToken cancellation)
    {
        var owner = new OwnerReference { ApiVersion = "v1", Kind = "Node", Name = node.Name, Uid = node.Metadata.Uid };
        var wanted = new CSINode
        {
            Metadata = new ObjectMeta { Name = node.Name, OwnerReferences = [owner] },
            Spec = new CSINodeSpec { Drivers = drivers },
        };
        return client.CreateAsync(Bound($"{StorageGroup}/csinodes"), HiveJson.ToNode(wanted), cancellation);
    }

    private async Task<LinkAnswer<bool>> ListDriversAsync(Node node, IReadOnlyList<CSINodeDriver> drivers, CancellationToken cancellation)
    {
        string path = $"{StorageGroup}/csinodes/{Uri.EscapeDataString(node.Name)}";
        LinkAnswer<CSINode> found = await GetAsync<CSINode>(path, cancellation);
        if (found.Fate == LinkFate.NotFound) return Done(await CreateCsiNodeAsync(node, drivers, cancellation));
        if (found.Value is not { } known) return LinkAnswer<bool>.Failed(found.Fate, found.Problem);
        static bool Same(CSINodeDriver one, CSINodeDriver other) => JsonNode.DeepEquals(HiveJson.ToNode(one), HiveJson.ToNode(other));
        CSINodeDriver[] kept = [.. known.Spec.Drivers.Where(old => drivers.Any(driver => Same(old, driver)))];
        // The entry of a driver cannot change, so it is removed first.
        if (kept.Length < known.Spec.Drivers.Count && await ReplaceAsync(kept) is { Ok: false } failed) return failed;
        return kept.Length < drivers.Count ? await ReplaceAsync(drivers) : LinkAnswer<bool>.Of(true);

        Task<LinkAnswer<bool>> ReplaceAsync(IEnumerable<CSINodeDriver> listed) => MergeAsync(path,
            new JsonObject { ["spec"] = new JsonObject { ["drivers"] = new JsonArray([.. listed.Select(HiveJson.ToNode)]) } },
                cancellation);
    }

    private async Task<LinkAnswer<bool>> MergeAsync(string path, JsonObject patch, CancellationToken cancellation) =>
        Done(await client.PatchAsync(Bound(path), patch, KubernetesClient.MergePatch, cancellation));

    private static LinkAnswer<bool> Done(ApiAnswer answer) => answer.Ok ? LinkAnswer<bool>.Of(true) : Fail<bool>(answer);
}
