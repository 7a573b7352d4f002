using System.Collections.Immutable;
using System.Net;
using Hive.Drone.Contracts;
using Hive.Objects;

namespace Hive.Drone.Dns;

/// <summary>Determines how a pod resolves names, from its dnsPolicy and dnsConfig. Pure.</summary>
public static class PodResolver
{
    // Limits of Kubernetes. Resolvers use at most three name servers.
    private const int MaxServers = 3, MaxSearches = 32;

    /// <param name="clusterServer">Address of the cluster's DNS server. Null if there is none; pods
    /// then use the machine's servers.</param>
    /// <param name="machine">The machine's own configuration.</param>
    /// <param name="zone">The pod's cluster domain.</param>
    public static ResolverConfiguration Of(
        Pod pod, IPAddress? clusterServer, ResolverConfiguration machine, string zone = ClusterDomains.Usual)
    {
        PodSpec spec = pod.Spec;
        bool usesCluster = spec.DnsPolicy == DNSPolicy.ClusterFirstWithHostNet
            || (spec.DnsPolicy is "" or DNSPolicy.ClusterFirst && !spec.HostNetwork);
        ResolverConfiguration settings =
            spec.DnsPolicy == DNSPolicy.None ? ResolverConfiguration.Empty
            : usesCluster && clusterServer is not null
                ? new ResolverConfiguration([clusterServer.ToString()],
                    [$"{pod.Metadata.Namespace}.svc.{zone}", $"svc.{zone}", zone, .. machine.Searches], ["ndots:5"])
            : spec.HostNetwork ? machine : machine with { Servers = Reachable(machine.Servers, clusterServer) };
        if (spec.DnsConfig is { } own)
        {
            settings = new ResolverConfiguration(
                [.. settings.Servers.Concat(own.Nameservers).Distinct()], [.. settings.Searches.Concat(own.Searches).Distinct()],
                Merge(settings.Options, own.Options));
        }
        return settings with { Servers = [.. settings.Servers.Take(MaxServers)], Searches = [.. settings.Searches.Take(MaxSearches)] };
    }

    /// <summary>
    /// Removes servers on the machine's loopback address, because inside a pod that address is the
    /// pod's own. The cluster's DNS server forwards queries to them.
    /// </summary>
    private static ImmutableArray<string> Reachable(ImmutableArray<string> servers, IPAddress? clusterServer)
    {
        if (clusterServer is null) return servers;
        return [.. servers.Select(
            s => IPAddress.TryParse(s, out IPAddress? address) && IPAddress.IsLoopback(address) ? clusterServer.ToString() : s).Distinct()];
    }

    /// <summary>An option of the pod replaces the one with the same name.</summary>
    private static ImmutableArray<string> Merge(ImmutableArray<string> options, IReadOnlyList<PodDNSConfigOption> own)
    {
        IEnumerable<string> kept = options.Where(o => !own.Any(x => x.Name == o.Split(':')[0]));
        IEnumerable<PodDNSConfigOption> last = own.GroupBy(o => o.Name).Select(same => same.Last());
        return [.. kept, .. last.Select(o => o.Value is { Length: > 0 } value ? $"{o.Name}:{value}" : o.Name)];
    }
}
