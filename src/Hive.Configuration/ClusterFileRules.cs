using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Configuration;

/// <summary>The rules that every cluster file must keep.</summary>
internal static class ClusterFileRules
{
    internal const int FewestSnapshotEntries = 100;
    internal const long SmallestStoreQuota = 8L << 20, LargestStoreQuota = 1L << 50;

    /// <summary>The Service for DNS has the tenth address.</summary>
    private const int FewestServices = 16;
    private static readonly TimeSpan ShortestCertificateLife = TimeSpan.FromSeconds(30);

    /// <summary>Null if the file is valid.</summary>
    public static string? Problem(ClusterFile cluster)
    {
        if (cluster.Name.Length == 0) return "\"name\" is empty";
        if (cluster.Queens.Count == 0) return "\"queens\" is empty; a Hive needs at least one";
        if (StoreOnlyRules.Problem(cluster) is { } mode) return mode;
        if (cluster.SnapshotEntries < FewestSnapshotEntries)
        {
            return string.Create(CultureInfo.InvariantCulture,
                $"\"snapshotEntries\" is {cluster.SnapshotEntries}; below {FewestSnapshotEntries} "
                + $"a queen would take snapshots almost all the time");
        }
        if (cluster.StoreQuota is not null && cluster.StoreQuotaBytes is not (>= SmallestStoreQuota and <= LargestStoreQuota))
        {
            return $"\"storeQuota\" is \"{cluster.StoreQuota}\"; it needs a size from 8Mi to 1Pi, such as 512Mi or 2Gi";
        }
        if (cluster.CertificateLife < ShortestCertificateLife)
        {
            return $"\"certificateLife\" is {cluster.CertificateLife}; below {ShortestCertificateLife} "
                + "certificates would expire before they are renewed";
        }
        if (cluster.CertificateNames?.FirstOrDefault(name => Uri.CheckHostName(name) == UriHostNameType.Unknown) is { } wrong)
        {
            return $"\"certificateNames\" has \"{wrong}\", which is neither a DNS name nor an IP address";
        }
        if (RangeProblem(cluster) is { } range) return range;
        if (cluster.LoadBalancerRange is { } balanced && cluster.LoadBalancers is null)
        {
            return $"\"loadBalancerRange\" is \"{balanced}\"; it needs IPv4 addresses such as "
                + "192.168.1.240-192.168.1.250 or 192.168.1.240/28";
        }
        if (cluster.IngressHttpPort is < 0 or > IPEndPoint.MaxPort || cluster.IngressHttpsPort is < 0 or > IPEndPoint.MaxPort)
        {
            return "\"ingressHttpPort\" and \"ingressHttpsPort\" must be ports from 1 to 65535, or 0 for none";
        }
        if (cluster.Ingress.Http > 0 && cluster.Ingress.Http == cluster.Ingress.Https)
        {
            return $"\"ingressHttpPort\" and \"ingressHttpsPort\" are both {cluster.Ingress.Http}; use two different ports";
        }
        var names = new SortedSet<string>(StringComparer.Ordinal);
        var addresses = new SortedSet<string>(StringComparer.Ordinal);
        IEnumerable<(string What, string Name, string[] Addresses)> all =
        [
            .. cluster.Queens.Select(q => ("queen", q.Name, q.Listens)),
            .. cluster.Drones.Select(d => ("drone", d.Name, new[] { d.Listen })),
        ];
        foreach ((string what, string name, string[] listens) in all)
        {
            if (name.Length == 0) return $"a {what} has no name";
            // Its files would lie outside the cluster's folder.
            if (name.Contains('/', StringComparison.Ordinal) || name is "." or "..") return FoundingRules.NameProblem(name);
            if (!names.Add(name)) return $"the name \"{name}\" is used twice";
            foreach (string address in listens)
            {
                if (!IPEndPoint.TryParse(address, out IPEndPoint? parsed) || parsed.Port == 0)
                {
                    return $"{what} \"{name}\": \"{address}\" is not ADDRESS:PORT or NAME:PORT";
                }
                if (!addresses.Add(address)) return $"the address {address} is used twice";
            }
        }
        foreach (QueenEntry queen in cluster.Queens)
        {
            if (queen.GivenId is { } given && QueenEntry.ParseId(given) is null)
            {
                return $"queen \"{queen.Name}\": the id \"{given}\" is not a hexadecimal number";
            }
            if (queen.EtcdPlain is { } plain && !IPAddress.IsLoopback(IPEndPoint.Parse(plain).Address))
            {
                return $"\"{plain}\" is not on loopback; etcdPlain has neither TLS nor credentials, "
                    + "so write 127.0.0.1:PORT or remove the key";
            }
        }
        if (ApiAddressProblem(cluster) is { } shared) return shared;
        foreach (DroneEntry drone in cluster.Drones)
        {
            if (RuntimeNames.Find(drone.Runtime) is null)
            {
                return $"drone \"{drone.Name}\": runtime \"{drone.Runtime}\" is not auto, docker, containerd or process";
            }
            if (drone.Socket is { } socket && !socket.StartsWith('/'))
            {
                return $"drone \"{drone.Name}\": socket \"{socket}\" is no absolute path";
            }
            if (drone.VarFolder is { } folder && !Path.IsPathRooted(folder))
            {
                return $"drone \"{drone.Name}\": varFolder \"{folder}\" is no absolute path";
            }
            if (WrittenTaint.Problem(drone.Taints ?? []) is { } taint) return $"drone \"{drone.Name}\": {taint}";
            if (drone.AllowedSysctls?.FirstOrDefault(name => !SysctlRules.CanBeAllowed(name)) is { } sysctl)
            {
                return $"drone \"{drone.Name}\": \"{sysctl}\" is no kernel parameter that each pod has of its own; "
                    + "those are net.*, kernel.shm*, kernel.msg*, kernel.sem and fs.mqueue.*";
            }
        }
        return null;
    }

    private static string? RangeProblem(ClusterFile cluster)
    {
        if (!AddressRanges.TryParse(cluster.PodRange, out AddressRanges? pods) || !pods.All.All(NodeRanges.CanSplit))
        {
            return $"\"podRange\" is \"{cluster.PodRange}\"; it needs an IPv4 range from /8 to /16 such as 10.42.0.0/16, "
                + "an IPv6 range from /48 to /56 such as fd42::/48, or both with a comma in between";
        }
        if (!AddressRanges.TryParse(cluster.ServiceRange, out AddressRanges? services)
            || services.All.Any(range => ServiceRange.Size(range) < FewestServices))
        {
            return $"\"serviceRange\" is \"{cluster.ServiceRange}\"; it needs an IPv4 range such as 10.43.0.0/16, "
                + "an IPv6 range such as fd43::/112, or both with a comma in between";
        }
        if (services.Families[0] != pods.Families[0] || services.Families.Except(pods.Families).Any())
        {
            return $"\"serviceRange\" is \"{cluster.ServiceRange}\" and \"podRange\" is \"{cluster.PodRange}\"; "
                + "both must begin with the same address family, and Services cannot have a family that pods do not have";
        }
        return null;
    }

    /// <summary>What is wrong with the <c>apiAddress</c> of a cluster file. Null if nothing is.</summary>
    private static string? ApiAddressProblem(ClusterFile cluster)
    {
        if (cluster.ApiAddress is not { } text) return null;
        string wrong = $"\"apiAddress\" is \"{text}\"; ";
        if (!IPEndPoint.TryParse(text, out IPEndPoint? shared) || shared.Port == 0 || shared.AddressFamily != AddressFamily.InterNetwork)
        {
            return wrong + "it needs an unused IPv4 address of the queens' network with a port, such as 192.168.1.200:6443";
        }
        IEnumerable<string> taken = cluster.Queens.SelectMany(entry => entry.Listens).Concat(cluster.Drones.Select(drone => drone.Listen));
        if (taken.Any(listen => IPEndPoint.Parse(listen).Address.Equals(shared.Address)))
        {
            return wrong + "a machine of the cluster has this address, but it needs an unused one";
        }
        if (cluster.LoadBalancers?.Contains(shared.Address.ToString()) == true) return wrong + "it must not be in \"loadBalancerRange\"";
        IPAddress[] machines = [.. cluster.Queens.Select(entry => IPEndPoint.Parse(entry.Home).Address)];
        return machines.Any(IPAddress.IsLoopback) || machines.Distinct().Count() < machines.Length
            ? wrong + "it moves between machines, so each queen needs a machine of its own and an \"api\" that is not on loopback"
            : null;
    }
}
