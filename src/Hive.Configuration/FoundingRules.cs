using System.Net;
using Hive.Objects;

namespace Hive.Configuration;

/// <summary>
/// Mistakes in a cluster file that earlier releases have accepted. They get a warning, so that
/// the same file still founds, runs and restores a cluster.
/// </summary>
internal static class FoundingRules
{
    /// <summary>Names of members become names of files and folders beside these, which hold keys.</summary>
    private static readonly string[] NamesOfKeys =
        [ClusterCertificates.Admin, ClusterCertificates.ServiceAccounts, "ca", "pki", "kubeconfig"];

    private static readonly string[] Reserved = [.. NamesOfKeys, "audit"];

    /// <summary>The one mistake that stops a new cluster: a member would get or overwrite the keys of others. Null if none would.</summary>
    public static string? Refusal(ClusterFile cluster) => NamesOf(cluster).Intersect(NamesOfKeys).Select(NameProblem).FirstOrDefault();

    public static IEnumerable<string> Broken(ClusterFile cluster)
    {
        foreach (string name in NamesOf(cluster))
        {
            if (NameProblem(name) is { } problem) yield return problem;
        }
        foreach (string address in cluster.Queens.SelectMany(queen => new[] { queen.Peer, queen.Home }).Where(IsUnspecified))
        {
            yield return $"\"{address}\" is no address at which others can reach a queen; write the machine's address or name";
        }
        if (cluster.PodRanges.All.Any(pods => cluster.ServiceRanges.All.Any(
            services => pods.Contains(services.BaseAddress) || services.Contains(pods.BaseAddress))))
        {
            yield return $"\"serviceRange\" ({cluster.ServiceRange}) and \"podRange\" ({cluster.PodRange}) overlap; choose separate ranges";
        }
        foreach (string mistake in cluster.StoreOnly ? [] : RangesWithMachines(cluster)) yield return mistake;
        if (!cluster.StoreOnly && !cluster.IsOnLoopback && !cluster.Queens.Any(queen => HasPrimaryFamily(cluster, queen)))
        {
            yield return $"\"serviceRange\" ({cluster.ServiceRange}) begins with another address family than the queens have, "
                + "so pods cannot reach the API; give the queens addresses of that family, or found the cluster with other ranges";
        }
        string[] peers = [.. cluster.Queens.Select(queen => queen.Peer)];
        if (peers.FirstOrDefault(IsLoopback) is { } local && !peers.All(IsLoopback))
        {
            yield return $"\"{local}\" is on loopback, where the other queens cannot reach it; write the machine's address or name";
        }
    }

    /// <summary>Why a new queen or drone cannot have this name. Null if it can.</summary>
    public static string? NameProblem(string name) =>
        Reserved.Contains(name) ? $"the name \"{name}\" is that of one of Hive's own files; choose another"
        : Names.Subdomain(name) is not null ? $"the name \"{name}\" needs lower-case letters, digits, '-' and '.'" : null;

    private static IEnumerable<string> NamesOf(ClusterFile cluster) =>
        cluster.Queens.Select(queen => queen.Name).Concat(cluster.Drones.Select(drone => drone.Name));

    private static IEnumerable<string> RangesWithMachines(ClusterFile cluster)
    {
        IPAddress[] machines = [.. cluster.Queens.SelectMany(queen => queen.Listens).Concat(cluster.Drones.Select(drone => drone.Listen))
            .Append(cluster.ApiAddress).OfType<string>().Select(listen => IPEndPoint.Parse(listen).Address)];
        (string Key, Func<IPAddress, bool> Contains)[] ranges =
        [
            ("podRange", address => cluster.PodRanges.All.Any(range => range.Contains(address))),
            ("serviceRange", address => cluster.ServiceRanges.All.Any(range => range.Contains(address))),
            ("loadBalancerRange", address => cluster.LoadBalancers?.Contains(address.ToString()) == true),
        ];
        foreach ((string key, Func<IPAddress, bool> contains) in ranges)
        {
            if (machines.FirstOrDefault(contains) is not { } used) continue;
            yield return $"\"{key}\" contains {used}, at which a queen or drone listens; choose a range without the machines' addresses";
        }
    }

    private static bool HasPrimaryFamily(ClusterFile cluster, QueenEntry queen) =>
        IPEndPoint.Parse(queen.Home).AddressFamily == cluster.ServiceRanges.Primary.BaseAddress.AddressFamily;

    private static bool IsLoopback(string address) => IPAddress.IsLoopback(IPEndPoint.Parse(address).Address);

    private static bool IsUnspecified(string address) =>
        IPEndPoint.Parse(address).Address is var host && (host.Equals(IPAddress.Any) || host.Equals(IPAddress.IPv6Any));
}
