using System.Net;
using System.Net.Sockets;
using Hive.Platform.Netlink;

namespace Hive.Network.Nftables;

/// <summary>An address and a UDP port that lead to backends.</summary>
/// <param name="Address">Null: all addresses of this machine.</param>
internal readonly record struct Front(IPAddress? Address, int Port);

/// <summary>
/// Keeps the kernel's UDP flows in line with the rules of one table. A flow keeps the translation of
/// its first packet for as long as packets follow, even if there was no rule at that time. So each
/// flow that contradicts a new or changed rule must be removed. Not thread-safe.
/// </summary>
internal sealed class FlowTranslations(AddressFamily family)
{
    private Dictionary<Front, IPEndPoint[]> _inForce = [];
    private int _wholeWrites;

    /// <summary>Call this after the rules are in force. Returns null, or what failed; the next call then tries again.</summary>
    /// <param name="wholeWrites"><see cref="NftTable.WholeWrites"/>. After a whole write, all rules count as new.</param>
    /// <param name="lacksSource">Finds flows that began without a translation of their source that they need.</param>
    public string? Apply(Dictionary<Front, IPEndPoint[]> wanted, int wholeWrites, Func<Flow, bool>? lacksSource = null)
    {
        bool isNew = wholeWrites != _wholeWrites;
        Dictionary<Front, IPEndPoint[]> changed = wanted.Keys.Union(_inForce.Keys)
            .Where(front => isNew || !wanted.GetValueOrDefault(front, []).SequenceEqual(_inForce.GetValueOrDefault(front, [])))
            .ToDictionary(front => front, front => wanted.GetValueOrDefault(front, []));
        try
        {
            if (changed.Count > 0 || (isNew && lacksSource is not null)) Forget(wanted, changed, isNew ? lacksSource : null);
            (_inForce, _wholeWrites) = (wanted, wholeWrites);
            return null;
        }
        catch (NetlinkException failure)
        {
            return $"UDP clients may have to wait, because their old flows cannot be deleted from the kernel: {failure.Message}";
        }
    }

    private void Forget(
        Dictionary<Front, IPEndPoint[]> wanted, Dictionary<Front, IPEndPoint[]> changed, Func<Flow, bool>? lacksSource)
    {
        using NetlinkSocket routes = NetlinkSocket.Open(), flows = NetlinkSocket.Open(NetlinkSocket.Netfilter);
        HashSet<IPAddress> local = [.. RouteRequests.ListAddresses(routes, "", family).Select(own => own.Address)];
        FlowRequests.Forget(flows, family, flow =>
        {
            var front = new Front(flow.To.Address, flow.To.Port);
            // A rule for one address takes precedence over a rule for all addresses of the machine.
            if (!wanted.ContainsKey(front) && !changed.ContainsKey(front) && local.Contains(flow.To.Address))
            {
                front = front with { Address = null };
            }
            return (changed.TryGetValue(front, out IPEndPoint[]? backends) && !backends.Contains(flow.Server))
                || (!local.Contains(flow.Server.Address) && lacksSource?.Invoke(flow) == true);
        });
    }
}
