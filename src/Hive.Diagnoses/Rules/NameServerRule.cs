namespace Hive.Diagnoses;

/// <summary>No server answers the queries that a node's DNS forwards, so its pods resolve no outside names.</summary>
internal static class NameServerRule
{
    public const string Remedy = "Start that name server, correct /etc/resolv.conf on the machine, or name another in dnsForwarders.";

    /// <summary>A server that has never answered may be absent on purpose, so only a question about the node tells of it.</summary>
    public static IEnumerable<Trouble> Examine(ClusterView cluster) =>
        from node in cluster.Each(cluster.All<Node>())
        from servers in cluster.Sights.NameServersOf(node.Name)
        where servers.HasAnswered || cluster.Asked is Node
        select new Trouble(cluster.NameOf(node), "its pods cannot resolve outside names",
            new Finding("name-server", $"the name server {servers.Addresses} of node {node.Name} does not answer", Remedy)
            {
                Key = servers.Addresses,
                Severity = servers.HasAnswered ? Severity.Failure : Severity.Warning,
            });
}
