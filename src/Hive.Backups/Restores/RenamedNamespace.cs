using System.Text.Json.Nodes;
using Hive.Objects;
using Hive.Timeline;
using Hive.Transfer.Copying;

namespace Hive.Backups.Restores;

/// <summary>Turns the saved objects of a namespace into a copy that takes no host, address or data from its original. Pure.</summary>
/// <param name="from">The saved name.</param>
/// <param name="to">The name of the copy.</param>
internal sealed class RenamedNamespace(string from, string to)
{
    /// <summary>On the new namespace: the saved name. Only such a namespace takes a repeated restore.</summary>
    public const string Annotation = "hive.io/restored-from";

    private const string NameLabel = "kubernetes.io/metadata.name";

    /// <summary>Replaces advice that would change the original.</summary>
    private const string NoData = "this backup has no current copy of it; --backup chooses another one";

    private static readonly string[] RoutingGroups =
    [
        "gateway.networking.k8s.io", "traefik.io", "traefik.containo.us", "projectcontour.io", "networking.istio.io",
        "cert-manager.io", "acme.cert-manager.io", "externaldns.k8s.io",
    ];

    /// <summary>The sources of volumes that belong to the pod or its namespace.</summary>
    private static readonly string[] OwnSources =
        ["name", "persistentVolumeClaim", "ephemeral", "emptyDir", "configMap", "secret", "downwardAPI", "projected", "image"];

    /// <summary>What differs from the original, one line for each object.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>The claims of the copy. Those whose volume the original still uses are left out.</summary>
    public RestoredClaim[] Rename(RestoredClaim[] claims) =>
    [
        .. claims.Where(one => one.Claim.Spec.VolumeName.Length == 0).Select(one => one with
        {
            Claim = one.Claim with { Metadata = one.Claim.Metadata with { Namespace = to } },
            Entry = one.Entry with { Namespace = to, Reason = one.Copy is null && one.Entry.IsProblem ? NoData : one.Entry.Reason },
        }),
    ];

    public SavedObject[] Rename(IReadOnlyList<SavedObject> saved)
    {
        var derived = new DerivedObjects(saved);
        var names = new ServiceNames([.. saved.Where(item => item.Type == "Service").Select(item => item.Name)], from, to);
        List<SavedObject> copies = [];
        // The earlier revisions of a workload have the ports of the original.
        foreach (SavedObject item in saved.Where(item => !derived.Contains(item) && !item.IsRevision && item.Type != "PersistentVolume"))
        {
            if (WhyLeftOut(item) is { } reason) Note(item, $"is left out, because {reason}");
            else copies.Add(Rename(item.Clone(), names));
        }
        NoteAddresses(saved, copies);
        return [.. copies];
    }

    private void NoteAddresses(IReadOnlyList<SavedObject> saved, List<SavedObject> copies)
    {
        HashSet<string> original = [.. saved.Where(item => item.Type == "Service").Select(item => $"{item.Spec["clusterIP"]}")];
        original.Remove("None");
        foreach (SavedObject copy in copies)
        {
            if (ServiceNames.HostsOf(copy).FirstOrDefault(original.Contains) is not { } address) continue;
            Note(copy, $"has {address}, the address of a Service in {from}; replace it, or the copy calls the original");
        }
    }

    private static string? WhyLeftOut(SavedObject item)
    {
        if (item.Type == "Ingress.networking.k8s.io" || RoutingGroups.Contains(item.Group))
        {
            return "it would take the hosts of the original";
        }
        if (HelmRelease.Recorded(item.Json) is not null) return "Helm would change the objects of the original by it";
        if (item.VolumeName.Length > 0) return $"its data is not in the backup, but in the volume {item.VolumeName} of the original";
        if (item.PodSpec is not { } pod) return null;
        if ($"{pod["hostNetwork"]}" == "true") return "its hostNetwork would take the ports of the original";
        return pod.Items("volumes").FirstOrDefault(volume => IsSharedForWriting(volume, pod)) is { } shared
            ? $"its volume {shared["name"]} has the files of the original"
            : null;
    }

    private static bool IsSharedForWriting(JsonObject volume, JsonObject pod) =>
        volume.Any(field => !OwnSources.Contains(field.Key))
        && ContainersOf(pod).SelectMany(container => container.Items("volumeMounts"))
            .Any(mount => $"{mount["name"]}" == $"{volume["name"]}" && $"{mount["readOnly"]}" != "true");

    private static IEnumerable<JsonObject> ContainersOf(JsonObject pod) => pod.Items("initContainers").Concat(pod.Items("containers"));

    /// <summary>The policies of the other members would otherwise admit the copy's pods.</summary>
    private static void LeaveSharedNetworks(SavedObject space)
    {
        JsonObject labels = space.Metadata.Part("labels");
        labels.Drop([.. labels.Select(label => label.Key).Where(Objects.SharedNetworks.IsLabel)]);
    }

    private SavedObject Rename(SavedObject item, ServiceNames names)
    {
        item.Metadata["annotations"].Drop("kubectl.kubernetes.io/last-applied-configuration");
        item.Metadata[item.Type == "Namespace" ? "name" : "namespace"] = to;
        switch (item.Type)
        {
            case "Namespace":
                item.Metadata.Part("labels")[NameLabel] = to;
                LeaveSharedNetworks(item);
                item.Metadata.Part("annotations")[Annotation] = from;
                break;
            case "Service":
                MakeInternal(item);
                break;
            case "PersistentVolumeClaim":
                item.Spec.Remove("selector");
                break;
            case "RoleBinding.rbac.authorization.k8s.io":
                foreach (JsonObject subject in item.Json.Items("subjects")) RenameSubject(subject);
                break;
            case "NetworkPolicy.networking.k8s.io":
                RenamePeers(item);
                break;
            case "CronJob.batch" or "Job.batch" when !CopyForms.IsFinishedJob(item):
                item.Spec["suspend"] = true;
                Note(item, "is suspended, so that its work is not done twice");
                break;
            default:
                break;
        }
        if (item.PodSpec is { } pod) DropHostPorts(item, pod);
        if (item.IsCustom) Note(item, "is a custom resource; check that its operator does not act on what the original has");
        if (names.Rewrite(item)) Note(item, $"calls the Services in {to} in place of those in {from}");
        if (names.MayNameOriginal(item)) Note(item, $"still has a name that ends in .{from}; check that it does not call the original");
        return new SavedObject(item.Json);
    }

    private void MakeInternal(SavedObject service)
    {
        JsonObject spec = service.Spec;
        bool isPublished = $"{spec["type"]}" is "NodePort" or "LoadBalancer";
        if (isPublished || spec["externalIPs"] is not null) Note(service, "gets only a cluster address");
        if (isPublished) spec["type"] = "ClusterIP";
        CopyForms.DropAddresses(service);
        spec.Drop("externalIPs", "externalTrafficPolicy", "healthCheckNodePort", "allocateLoadBalancerNodePorts");
        spec.Drop("loadBalancerIP", "loadBalancerClass", "loadBalancerSourceRanges");
        foreach (JsonObject port in spec.Items("ports")) port.Remove("nodePort");
        service.Metadata["annotations"].Drop(
            "external-dns.alpha.kubernetes.io/hostname",
            "external-dns.alpha.kubernetes.io/internal-hostname",
            "service.beta.kubernetes.io/load-balancer-source-ranges");
    }

    private void DropHostPorts(SavedObject workload, JsonObject pod)
    {
        JsonObject[] taken =
            [.. ContainersOf(pod).SelectMany(container => container.Items("ports")).Where(port => port["hostPort"] is not null)];
        foreach (JsonObject port in taken) port.Drop("hostPort", "hostIP");
        if (taken.Length > 0) Note(workload, "gets no hostPort");
    }

    private void RenameSubject(JsonObject subject)
    {
        if ($"{subject["namespace"]}" == from) subject["namespace"] = to;
        string[] parts = $"{subject["name"]}".Split(':');
        if (parts is not ["system", "serviceaccount" or "serviceaccounts", var space, ..] || space != from) return;
        parts[2] = to;
        subject["name"] = string.Join(':', parts);
    }

    private void RenamePeers(SavedObject policy)
    {
        IEnumerable<JsonObject> rules = policy.Spec.Items("ingress").Concat(policy.Spec.Items("egress"));
        foreach (JsonObject peer in rules.SelectMany(rule => rule.Items("from").Concat(rule.Items("to"))))
        {
            if (peer["namespaceSelector"]?["matchLabels"] is JsonObject labels && $"{labels[NameLabel]}" == from) labels[NameLabel] = to;
        }
    }

    private void Note(SavedObject item, string text) => Notes.Add($"! {item.Title}: {text}");
}
