namespace Hive.Diagnoses;

/// <summary>The pod network is to be encrypted, and a running node does not take part.</summary>
internal static class UnencryptedNodeRule
{
    public static IEnumerable<Trouble> Examine(ClusterView cluster)
    {
        if (!cluster.Facts.EncryptsPods) yield break;
        foreach (Node node in cluster.Each(cluster.All<Node>()))
        {
            bool isRunning = NodeRule.IsReady(node) || NodeIsolation.IsIsolated(node);
            if (!isRunning || Explain(node) is not var (cause, remedy)) continue;
            yield return new Trouble(cluster.NameOf(node), "not in the encrypted network", new Finding("node-unencrypted", cause, remedy));
        }
    }

    private static (string Cause, string Remedy)? Explain(Node node)
    {
        if (TunnelIdentity.Of(node) is null)
        {
            return ($"node {node.Name} has not applied encryptPodNetwork, so the other nodes exchange no packets of pods with it",
                "A drone needs about 15 seconds for that. If this stays, upgrade the drone, and run `hive doctor` on its machine.");
        }
        return node.Metadata.Annotations.ContainsKey(TunnelIdentity.EndpointAnnotation) && TunnelIdentity.ChosenEndpoint(node) is null
            ? ($"the annotation {TunnelIdentity.EndpointAnnotation} of node {node.Name} is invalid", "Set it to ADDRESS:PORT.")
            : null;
    }
}
