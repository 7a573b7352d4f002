using Hive.Client.Kubernetes;
using Hive.Objects;

namespace Hive.Transfer.Volumes;

/// <summary>
/// Loads the data of one claim of the class <c>local</c> from a tar archive. Each method
/// throws <see cref="VolumeFailure"/> if it fails, and can then be repeated.
/// </summary>
internal sealed class ClaimData(KubernetesClient client, string space, string name, CancellationToken cancellation)
{
    private readonly VolumeObjects _objects = new(client, cancellation);

    /// <summary>Fills a claim that has no data, and lets its pods start. Returns the node that has the data.</summary>
    /// <param name="node">For a claim without a volume. Null: a node that suits its pods.</param>
    /// <param name="sent">Gets the bytes so far.</param>
    public async Task<string> LoadAsync(Stream archive, string? node = null, Action<long>? sent = null)
    {
        PersistentVolumeClaim claim = await _objects.GetAsync<PersistentVolumeClaim>(space, name);
        PersistentVolume volume = await _objects.VolumeOfAsync(claim) ?? await ProvisionAsync(claim, node);
        NodeFolder folder = NodeFolder.Of(client, volume);
        if (node is not null && node != folder.Node)
        {
            throw new VolumeFailure($"the volume of {name} is on {folder.Node}; "
                + $"{ShellCommand.Cite($"hive volume move {name} -n {space} --to {node}")} moves it");
        }
        if (VolumeMove.Obstacle(volume) is { } move) throw new VolumeFailure(move);
        FolderFacts facts = await folder.DescribeAsync(cancellation);
        if (facts.FindForgottenStandby(volume) is { } newer) throw new VolumeFailure($"the claim {name} gets no load, because {newer}");
        if (!facts.IsEmpty)
        {
            string remedy = LocalStorage.LackOfData(claim) is null
                ? "Delete the claim and create it again first"
                : $"{ShellCommand.Cite($"hive volume load {name} -n {space} --empty")} adds nothing, "
                    + "and lets its pods start with that data";
            throw new VolumeFailure($"the claim {name} has data already, which a load never overwrites. {remedy}");
        }
        if (facts.Pod is { } pod) throw new VolumeFailure($"the pod {pod} uses the claim {name}; stop it first");
        await HoldPodsAsync(claim);
        await folder.FillAsync(archive, "", sent, cancellation);
        await _objects.AnnotateAsync(volume, (LocalStorage.UsedAnnotation, "true"));
        if (StandbyStorage.Owns(volume)) await DemandFitAsync(folder, volume);
        await _objects.AnnotateAsync(claim, (LocalStorage.AwaitingData, null));
        return folder.Node;
    }

    /// <summary>Lets the pods of a claim of any class start with what its volume has.</summary>
    public async Task LoadNothingAsync(string? node = null)
    {
        PersistentVolumeClaim claim = await _objects.GetAsync<PersistentVolumeClaim>(space, name);
        PersistentVolume? volume =
            claim.Spec.VolumeName.Length == 0 ? null : await _objects.FindAsync<PersistentVolume>("", claim.Spec.VolumeName);
        bool isLost = volume is not null && ClaimReference.Names(volume, claim) && LocalStorage.Owns(volume) && !LocalStorage.IsNew(volume)
            && LocalStorage.NodeOf(volume) is not null && !(await NodeFolder.Of(client, volume).DescribeAsync(cancellation)).Exists;
        // An archive without entries is only its end mark.
        if (isLost || node is not null) await LoadAsync(new MemoryStream(new byte[1024]), node);
        else await _objects.AnnotateAsync(claim, (LocalStorage.AwaitingData, null));
    }

    /// <summary>Pods could not write to a volume of the class <c>standby</c> that exceeds its size.</summary>
    private async Task DemandFitAsync(NodeFolder folder, PersistentVolume volume)
    {
        long bytes = (await folder.DescribeAsync(cancellation)).Bytes;
        if (bytes <= VolumeFit.SizeOf(volume.Spec.Capacity)) return;
        string release = ShellCommand.Cite($"hive volume load {name} -n {space} --empty");
        throw new VolumeFailure($"the claim {name} has its data, but {VolumeRow.Size(bytes)} exceed its size, which its class enforces. "
            + $"Raise its request. Then {release} adds nothing, and lets its pods start");
    }

    private async Task HoldPodsAsync(PersistentVolumeClaim claim)
    {
        if (LocalStorage.LackOfData(claim) is null) await _objects.AnnotateAsync(claim, (LocalStorage.AwaitingData, "a load has begun"));
    }

    /// <summary>Names a node to the binder, as a scheduler does.</summary>
    private async Task<PersistentVolume> ProvisionAsync(PersistentVolumeClaim claim, string? node)
    {
        if (claim.Spec.VolumeName.Length == 0)
        {
            string className = StorageClasses.Of(claim) ?? LocalStorage.ClassName;
            ApiAnswer kind =
                await client.GetAsync($"/apis/storage.k8s.io/v1/storageclasses/{Uri.EscapeDataString(className)}", cancellation);
            bool isLocal = (kind.Code == 404 && className is StorageClasses.LocalPath or StandbyStorage.ClassName)
                || (string?)VolumeObjects.Demand(kind)["provisioner"] == LocalStorage.Provisioner;
            if (!isLocal) throw VolumeObjects.Foreign(claim);
            node = node is null ? await ChooseNodeAsync(claim) : (await _objects.GetAsync<Node>("", node)).Name;
            await HoldPodsAsync(claim);
            await _objects.AnnotateAsync(claim, (VolumeAnnotations.SelectedNode, node));
        }
        PersistentVolume? volume = null;
        await _objects.UntilAsync(
            async () => (volume = await _objects.VolumeOfAsync(await _objects.GetAsync<PersistentVolumeClaim>(space, name))) is not null,
            VolumeObjects.Patience, $"the claim {name} gets no volume; "
                + $"{ShellCommand.Cite($"hive describe pvc {name} -n {space}")} says why");
        return volume!;
    }

    /// <summary>The volumes of a namespace are spread, because the pods of a StatefulSet often must not share a node.</summary>
    /// <param name="preferred">Is chosen if it suits the claim's pods.</param>
    public async Task<string> ChooseNodeAsync(PersistentVolumeClaim claim, string? preferred = null)
    {
        Pod[] pods = await _objects.UsersAsync(claim);
        PersistentVolume[] volumes = [.. (await _objects.ListAsync<PersistentVolume>()).Where(LocalStorage.Owns)];
        string[] companions = [.. pods.SelectMany(PodClaims.Of)];
        int Count(Node node, Func<ObjectReference?, bool> counts) =>
            volumes.Count(volume => LocalStorage.NodeOf(volume) == node.Name && counts(volume.Spec.ClaimRef));
        return (await _objects.ListAsync<Node>()).Where(node => NodeFit.Obstacle(node, pods) is null)
            .Where(node => pods.All(pod => pod.Spec.NodeName.Length == 0 || pod.Spec.NodeName == node.Name))
            .Where(node => StorageClasses.Of(claim) != StandbyStorage.ClassName
                || !node.Metadata.Annotations.ContainsKey(StandbyStorage.NodeProblem))
            .OrderByDescending(node => node.Name == preferred)
            // All volumes of one pod must be on one node.
            .ThenByDescending(node => Count(node, held => held?.Namespace == space && companions.Contains(held.Name)))
            .ThenBy(node => node.Spec.Taints.Count).ThenBy(node => Count(node, held => held?.Namespace == space))
            .ThenBy(node => Count(node, _ => true)).FirstOrDefault()?.Name
            ?? throw new VolumeFailure($"no node is Ready and suits the pods of {name}; choose one with --node");
    }
}
