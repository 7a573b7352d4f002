using System.Net;

namespace Hive.Diagnoses;

/// <summary>The first address of <c>serviceRange</c> was changed. New pods then ask a DNS address that no Service has.</summary>
internal static class ServiceRangeRule
{
    private const string Remedy = "Put the former serviceRange back into all cluster files, and restart the queens and drones. "
        + "Then restart the pods that have started since the change.";

    public static IEnumerable<Trouble> Examine(ClusterView cluster)
    {
        if (cluster.Dns.Equals(IPAddress.None)) yield break;
        if (cluster.Find<Service>("kube-system", "kube-dns") is not { } service) yield break;
        if (!IPAddress.TryParse(service.Spec.ClusterIP, out IPAddress? stored) || stored.Equals(cluster.Dns)) yield break;

        string cause = $"serviceRange puts the DNS server at {cluster.Dns}, but its Service has {stored}";
        yield return new Trouble(cluster.NameOf(service), "new pods get no DNS", new Finding("service-range", cause, Remedy));
    }
}
