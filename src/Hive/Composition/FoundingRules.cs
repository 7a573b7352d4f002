using System.Net;
using Hive.Objects;

namespace Hive.Composition;

/// <summary>
/// Mistakes in a cluster file that earlier releases have accepted. A new cluster is not founded with
/// them. A cluster that exists keeps working, with a warning.
/// </summary>
internal static class FoundingRules
{
    /// <summary>Names of members become names of files and folders beside these.</summary>
    private static readonly string[] Reserved =
        [ClusterCertificates.Admin, ClusterCertificates.ServiceAccounts, "ca", "pki", "audit", "kubeconfig"];

    public static IEnumerable<string> Broken(ClusterFile cluster)
    {
        foreach (string name in cluster.Queens.Select(queen => queen.Name).Concat(cluster.Drones.Select(drone => drone.Name)))
        {
            if (Reserved.Contains(name)) yield return $"the name \"{name}\" is that of one of Hive's own files; choose another";
            else if (Names.Subdomain(name) is not null) yield return $"the name \"{name}\" needs lower-case letters, digits, '-' and '.'";
        }
        foreach (string address in cluster.Queens.SelectMany(queen => new[] { queen.Peer, queen.Api }).Where(IsUnspecified))
        {
            yield return $"\"{address}\" is no address at which others can reach a queen; write the machine's address or name";
        }
        if (cluster.PodRanges.All.Any(pods => cluster.ServiceRanges.All.Any(
            services => pods.Contains(services.BaseAddress) || services.Contains(pods.BaseAddress))))
        {
            yield return $"\"serviceRange\" ({cluster.ServiceRange}) and \"podRange\" ({cluster.PodRange}) overlap; choose separate ranges";
        }
    }

    private static bool IsUnspecified(string address) =>
        IPEndPoint.Parse(address).Address is var host && (host.Equals(IPAddress.Any) || host.Equals(IPAddress.IPv6Any));
}
