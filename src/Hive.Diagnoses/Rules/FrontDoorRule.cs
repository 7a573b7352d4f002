namespace Hive.Diagnoses;

/// <summary>A ready node cannot open a port of the Ingress, or gets no answer from it.</summary>
internal static class FrontDoorRule
{
    private const string Rule = "ingress-listener";

    private const string Remedy = "On that machine, `ss -ltnp` names the program that has the port. Stop it, or set ingressHttpPort "
        + "and ingressHttpsPort in the cluster file. If that program is Hive, restart the drone.";

    public static IEnumerable<Trouble> Examine(ClusterView cluster) =>
        cluster.NodesWithIngressFault.Where(node => cluster.MayRead(cluster.NameOf(node))).Select(node => OfNode(cluster, node));

    /// <summary>The owner of an Ingress learns of the fault also without the right to read nodes.</summary>
    public static IEnumerable<Trouble> Examine(NamespaceView space)
    {
        ClusterView cluster = space.Cluster;
        if (cluster.NodesWithIngressFault is not [var first, ..] nodes) return [];
        ObjectName[] served = [.. space.Each<Ingress>().Where(HiveIngress.Serves).Select(cluster.NameOf)];
        if (served.Length == 0) return [];
        if (cluster.MayList(KindOf<Node>.Definition, ""))
        {
            return nodes.Take(DiagnosisLimits.Names).Select(node => OfNode(cluster, node) with { Affected = [.. served] });
        }
        ObjectName subject = cluster.Asked is Ingress asked && HiveIngress.Serves(asked) ? cluster.NameOf(asked) : served[0];
        var finding = new Finding(Rule, FaultOf(first), "Ask an administrator to run `hive why`.");
        return [new Trouble(subject, $"is not served on {Words.Count(nodes.Length, "node")}", finding) { Affected = [.. served] }];
    }

    private static Trouble OfNode(ClusterView cluster, Node node) =>
        new(cluster.NameOf(node), "does not serve Ingresses", new Finding(Rule, $"on {node.Name}, {FaultOf(node)}", Remedy));

    private static string FaultOf(Node node) => Words.Quote(HiveIngress.FaultOf(node));
}
