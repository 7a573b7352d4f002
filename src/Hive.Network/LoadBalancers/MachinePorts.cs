using System.Net;
using Hive.Network.Ports;
using Hive.Network.Routes;
using Hive.Network.Userspace;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Network.LoadBalancers;

/// <summary>
/// Decides which ports of the node's own address go to load balancers. A program of the machine
/// keeps its port, because the kernel's rule would give its callers to any user's Service.
/// </summary>
/// <param name="userspace">The proxy that has the node's address in place of the kernel. It cannot take a port that is in use.</param>
internal sealed class MachinePorts(string node, UserspaceServiceProxy? userspace)
{
    private volatile string[] _taken = [];
    private volatile HashSet<string> _free = [];

    public IReadOnlySet<string> Free => _free;

    public IReadOnlyList<string> Taken => userspace?.Unserved ?? _taken;

    /// <summary>Reads the machine's sockets if a Service wants a port. Returns true if <see cref="Free"/> has changed.</summary>
    /// <param name="hostPorts">Pods keep these too. They have no socket on the machine.</param>
    public async Task<bool> LookAsync(IEnumerable<Service> services, IEnumerable<Node> nodes, IEnumerable<string> hostPorts)
    {
        HashSet<string> wanted = [.. services.Where(NodeBalancing.IsOn)
            .SelectMany(service => service.Spec.Ports.Where(port => NodeBalancing.Holds(service, port))).Select(NodeBalancing.KeyOf)];
        Node? self = wanted.Count == 0 ? null : nodes.FirstOrDefault(one => one.Name == node);
        if (self is null || self.Metadata.Labels.ContainsKey(NodeOutline.NoBalancingLabel)) wanted.Clear();
        IEnumerable<string> used = wanted.Count == 0 || userspace is not null ? [] : hostPorts.Concat(await UsedAsync(self!) ?? wanted);
        string[] taken = [.. wanted.Intersect(used)];
        wanted.ExceptWith(taken);
        bool hasChanged = !wanted.SetEquals(_free);
        (_free, _taken) = (wanted, taken);
        return hasChanged;
    }

    /// <summary>Returns null if the sockets cannot be read.</summary>
    private static async Task<IEnumerable<string>?> UsedAsync(Node self)
    {
        if (await Listeners.ReadAsync(null) is not { } tcp) return null;
        HashSet<IPAddress> own = [IPAddress.Any, IPAddress.IPv6Any, .. NodeRange.AddressesOf(self)];
        bool IsOwn(IPEndPoint at) => own.Contains(at.Address.IsIPv4MappedToIPv6 ? at.Address.MapToIPv4() : at.Address);
        return [.. tcp.Where(IsOwn).Select(at => $"{at.Port}/TCP"), .. Listeners.OfUdp().Where(IsOwn).Select(at => $"{at.Port}/UDP")];
    }
}
