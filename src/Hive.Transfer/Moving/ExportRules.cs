using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Transfer.Copying;

namespace Hive.Transfer.Moving;

/// <summary>Turns the objects of a cluster into manifests for another one. Pure.</summary>
internal static class ExportRules
{
    /// <summary>
    /// The files, in the order in which they are applied. kubectl must know a definition before it reads the file with its objects.
    /// Webhooks come last, because they would refuse their own pods.
    /// </summary>
    public static readonly string[] Files = ["1-definitions.yaml", "2-objects.yaml", "3-admission.yaml"];

    /// <param name="space">Only the objects of this namespace, with their volumes and definitions. Null: all.</param>
    /// <returns>The manifests for each of <see cref="Files"/>, and the claims whose data is on Hive's nodes.</returns>
    public static (ILookup<string, SavedObject> Manifests, IReadOnlyList<SavedObject> LocalClaims) Of(
        IReadOnlyList<SavedObject> all, string? space)
    {
        var (derived, components) = (new DerivedObjects(all), new Components(all));
        HashSet<string> folders = [.. all.Where(VolumeRules.IsFolder).Select(volume => volume.Name)];
        HashSet<string> used = [.. all.Where(item => item.Namespace == space).Select(item => item.Type)];
        bool IsChosen(SavedObject item) => space is null || ImportRules.NamespaceOf(item) == space
            || (item.Type == CopyOrder.Definition && used.Contains(CopyOrder.DefinedType(item)));
        SavedObject[] chosen = [.. all.Where(item => IsChosen(item) && !derived.Contains(item) && !IsLeftOut(item)
            && components.Of(item) != Components.ControlPlane)];
        bool IsLocalClaim(SavedObject item) => item.Type == "PersistentVolumeClaim" && folders.Contains($"{item.Spec["volumeName"]}");
        // The server of a webhook could not start behind that webhook.
        HashSet<string> servers = [.. chosen.SelectMany(CopyOrder.Needs).Select(service => service.Namespace)];
        HashSet<SavedObject> late = [.. GuardedWorkloads.Mark([.. chosen.Select(item => new CopyStep(CopyAction.Create, item, null))])
            .Where(step => step.IsGuarded && !servers.Contains(step.Object.Namespace)).Select(step => step.Object)];
        // kubectl apply creates one object after the other, and a pod needs its account.
        ILookup<string, SavedObject> manifests = chosen.OrderBy(late.Contains)
            .ThenBy(CopyOrder.StageOf).ThenBy(item => item.Type, StringComparer.Ordinal).ThenBy(item => $"{item}", StringComparer.Ordinal)
            .ToLookup(item => late.Contains(item) ? Files[2] : FileOf(item), item => Manifest(item, IsLocalClaim(item)));
        return (manifests, [.. chosen.Where(IsLocalClaim)]);
    }

    /// <summary>
    /// A manifest cannot name an owner's new UID, so controllers make their objects again. Those with data stay, without their owner.
    /// A finished Job would run again.
    /// </summary>
    private static bool IsLeftOut(SavedObject item) => CopyForms.IsFinishedJob(item) || VolumeRules.IsFolder(item)
        || (item.Controller is not null && item.Type is not ("Secret" or "ConfigMap" or "PersistentVolumeClaim"))
        || VolumeRules.IsLocalClass(item) || item.Type is "PodGroup.scheduling.x-k8s.io" or "PushedImage.images.hive.io";

    private static string FileOf(SavedObject item) => CopyOrder.StageOf(item) == CopyStage.Definitions ? Files[0]
        : CopyOrder.StageOf(item) == CopyStage.Guards || item.Group == CopyOrder.Admission ? Files[2] : Files[1];

    private static SavedObject Manifest(SavedObject saved, bool isLocalClaim)
    {
        SavedObject item = CopyForms.Portable(saved);
        item.Metadata["annotations"].Drop(
            LastApplied.Annotation, "deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation");
        if (isLocalClaim) VolumeRules.ForgetVolume(item);
        if (item.Type == "Service") CopyForms.DropAddresses(item);
        // The other cluster's default classes take the place of Hive's.
        IEnumerable<JsonNode?> claims = item.Type == "PersistentVolumeClaim" && item.Spec["volumeName"] is null ? [item.Json]
            : item.Type == "StatefulSet.apps" ? item.Spec.Items("volumeClaimTemplates")
            : item.PodSpec.Items("volumes").Select(volume => volume["ephemeral"]?["volumeClaimTemplate"]);
        foreach (JsonNode? claim in claims) DropValue(claim?["spec"], "storageClassName", LocalStorage.ClassName);
        if (item.Type == "Ingress.networking.k8s.io")
        {
            DropValue(item.Spec, "ingressClassName", HiveIngress.ClassName);
            DropValue(item.Metadata["annotations"], HiveIngress.ClassAnnotation, HiveIngress.ClassName);
        }
        // The server fills in the rules of an aggregated role, and would own them.
        if (item.Json["aggregationRule"] is not null && item.Group == DefaultRoles.ApiGroup) item.Json.Remove("rules");
        if (item.Metadata["annotations"] is JsonObject { Count: 0 }) item.Metadata.Remove("annotations");
        return item;
    }

    private static void DropValue(JsonNode? parent, string name, string value)
    {
        if ($"{parent?[name]}" == value) parent.Drop(name);
    }
}
