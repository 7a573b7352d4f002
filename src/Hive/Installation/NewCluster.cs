using System.Net;
using System.Net.Sockets;
using Hive.Configuration;
using Hive.Local;

namespace Hive.Installation;

/// <summary>The cluster that <c>hive install</c> founds on a machine that has none.</summary>
internal static class NewCluster
{
    /// <exception cref="UsageException">The cluster could not run at this address.</exception>
    public static ClusterFile At(string address) => WithRanges(Checked(address), IPAddress.Parse(address));

    /// <summary>Like <see cref="At"/>, for a restored cluster, whose backup has the ranges.</summary>
    public static ClusterFile Checked(string address)
    {
        ClusterFile cluster = InstallCommand.OneMachine(address);
        IPAddress chosen = IPAddress.Parse(address);
        IPAddress[] own = [.. LocalEntry.Addresses().Where(one => !IPAddress.IsLoopback(one) && !one.IsIPv6LinkLocal)];
        if (!LocalEntry.IsOfThisMachine(chosen))
        {
            throw new UsageException($"{address} is on no interface of this machine, which has: {string.Join(", ", own.AsEnumerable())}. "
                + "Give one of those as --address. To reach the API at a public address too, then run "
                + ShellCommand.Cite($"hive config set certificateNames {address}"));
        }
        foreach (string listen in cluster.Queens[0].Listens.Append(cluster.Drones[0].Listen))
        {
            if (ListenAddresses.Try(IPEndPoint.Parse(listen)) is null) continue;
            throw new UsageException($"Hive cannot listen at {listen}; stop the program on this port, or give a file with --cluster");
        }
        return cluster;
    }

    /// <summary>Pods reach the API only if their ranges are of the queen's family, and do not contain its address.</summary>
    internal static ClusterFile WithRanges(ClusterFile cluster, IPAddress queen)
    {
        ClusterFile Numbered(int number) => queen.AddressFamily == AddressFamily.InterNetworkV6
            ? cluster with { PodRange = $"fd{number}::/48", ServiceRange = $"fd{number + 1}::/112" }
            : cluster with { PodRange = $"10.{number}.0.0/16", ServiceRange = $"10.{number + 1}.0.0/16" };
        ClusterFile usual = Numbered(42);
        return usual.PodRanges.All.Concat(usual.ServiceRanges.All).Any(range => range.Contains(queen)) ? Numbered(44) : usual;
    }
}
