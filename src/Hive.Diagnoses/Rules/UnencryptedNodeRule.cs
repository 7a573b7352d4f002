using System.Net;

namespace Hive.Diagnoses;

/// <summary>The pod network is to be encrypted, and a running node does not take part.</summary>
internal static class UnencryptedNodeRule
{
    public static IEnumerable<Trouble> Examine(ClusterView cluster)
    {
        if (!cluster.Facts.EncryptsPods) yield break;
        ILookup<IPAddress, Node> holders = cluster.All<Node>()
            .SelectMany(node => AddressClaims.NamedBy(node).Intersect(TunnelIdentity.Of(node)?.Held ?? []), (node, held) => (node, held))
            .ToLookup(one => one.held, one => one.node);
        foreach (Node node in cluster.Each(cluster.All<Node>()))
        {
            bool isRunning = NodeReadiness.IsReady(node) || NodeIsolation.IsIsolated(node);
            if (!isRunning || (Explain(node) ?? ExplainAddress(node, holders)) is not var (cause, remedy)) continue;
            yield return new Trouble(cluster.NameOf(node), "not in the encrypted network", new Finding("node-unencrypted", cause, remedy));
        }
    }

    private static (string Cause, string Remedy)? Explain(Node node)
    {
        if (TunnelIdentity.Of(node) is not { } identity)
        {
            return ($"node {node.Name} has not applied encryptPodNetwork, so the other nodes exchange no packets of pods with it",
                "A drone needs about 15 seconds for that. If this stays, upgrade the drone, and run `hive doctor` on its machine.");
        }
        string running = node.Status.NodeInfo.KubeletVersion;
        if (identity.Release.Length > 0 && identity.Release != running)
        {
            return ($"node {node.Name} has not applied encryptPodNetwork since it runs {HiveRelease.FromKubernetes(running)}",
                "If this stays, upgrade the drone, and run `hive doctor` on its machine.");
        }
        return node.Metadata.Annotations.ContainsKey(TunnelIdentity.EndpointAnnotation) && TunnelIdentity.ChosenEndpoint(node) is null
            ? ($"the annotation {TunnelIdentity.EndpointAnnotation} of node {node.Name} is invalid", "Set it to ADDRESS:PORT.")
            : null;
    }

    /// <summary>Behind NAT, addresses may repeat.</summary>
    private static (string Cause, string Remedy)? ExplainAddress(Node node, ILookup<IPAddress, Node> holders)
    {
        if (TunnelIdentity.Of(node) is not { IsBehindNat: false, SeenAt: var seen }) return null;
        foreach (IPAddress address in AddressClaims.NamedBy(node).Where(address => !address.Equals(seen)))
        {
            if (holders[address].FirstOrDefault(other => !seen.Equals(TunnelIdentity.Of(other)?.SeenAt)) is not { } holder) continue;
            return ($"node {node.Name} gets no packets of pods at {address}, because node {holder.Name} has named that address first",
                "Give one of them another address, or remove the node that does not have it.");
        }
        return null;
    }
}
