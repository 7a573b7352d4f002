using Hive.Objects;
using Hive.Transfer.Copying;

namespace Hive.Backups.Restores;

/// <summary>Limits the outgoing connections of a renamed namespace to that namespace and DNS. Pure.</summary>
internal static class CopyIsolation
{
    /// <summary>On the namespace, so that a repeated restore isolates it too.</summary>
    public const string Annotation = "hive.io/isolated";

    private const int DnsPort = 53;

    /// <summary>Adds the policy. Policies add up, so the copy's own ones lose their egress rules.</summary>
    /// <param name="copies">The result of <see cref="RenamedNamespace"/>.</param>
    public static SavedObject[] Apply(IEnumerable<SavedObject> copies, string space, List<string> notes)
    {
        List<SavedObject> isolated = [];
        foreach (SavedObject copy in copies.Where(item => !item.IsIsolation).Select(item => item.Clone()))
        {
            if (copy.Type == "Namespace") copy.Metadata.Part("annotations")[Annotation] = "true";
            if (copy.IsNetworkPolicy && copy.Spec["egress"] is not null)
            {
                copy.Spec.Remove("egress");
                notes.Add($"! {copy.Title}: loses its egress rules, which could open the isolation");
            }
            isolated.Add(copy);
        }
        var policy = new SavedObject(HiveJson.ToNode(PolicyFor(space)));
        notes.Add($"! {policy.Title}: isolates the copy. Its pods still reach their own node, and through it the hosts of Ingresses");
        return [.. isolated, policy];
    }

    private static NetworkPolicy PolicyFor(string space)
    {
        var ownPods = new NetworkPolicyPeer { PodSelector = new() };
        var dns = new NetworkPolicyPeer
        {
            NamespaceSelector = new() { MatchLabels = StringMap.Of((IngressPeer.NamespaceLabel, "kube-system")) },
            PodSelector = new() { MatchLabels = StringMap.Of(("k8s-app", "kube-dns")) },
        };
        NetworkPolicyPort[] ports = [new() { Port = DnsPort, Protocol = "UDP" }, new() { Port = DnsPort, Protocol = "TCP" }];
        return new NetworkPolicy
        {
            Metadata = new() { Namespace = space, Name = SavedObject.IsolationName },
            Spec = new() { PolicyTypes = ["Egress"], Egress = [new() { To = [ownPods] }, new() { To = [dns], Ports = ports }] },
        };
    }
}
