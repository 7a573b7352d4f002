using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Hive.Platform.Netlink;

namespace Hive.Network.Nftables;

/// <summary>An address and a port that lead to backends.</summary>
/// <param name="Address">Null: all addresses of this machine.</param>
internal readonly record struct Front(IPAddress? Address, int Port, bool IsTcp = false)
{
    /// <summary>Stands for all ports of the address that have no front of their own. Its backends have this port too.</summary>
    public const int Wildcard = 0;
}

/// <summary>
/// Keeps the kernel's flows in line with the rules of one table. A flow keeps the translation of
/// its first packet for as long as packets follow, even if there was no rule at that time. So each
/// UDP flow that contradicts a new or changed rule must be removed. So must each unfinished TCP
/// handshake, or a new one from the same port would go to the dead backend too. Not thread-safe.
/// </summary>
internal sealed class FlowTranslations(AddressFamily family)
{
    /// <summary>The client of a half-open connection may count as connected. Its confirmation gets this long to arrive.</summary>
    private static readonly TimeSpan HandshakeTime = TimeSpan.FromSeconds(2);

    /// <summary>Half-open connections that contradict the rules, each with the time at which it was found.</summary>
    private readonly Dictionary<Flow, long> _halfOpen = [];
    private Dictionary<Front, IPEndPoint[]> _inForce = [];
    private int _wholeWrites;

    /// <summary>Call this after the rules are in force. Returns null, or what failed; the next call then tries again.</summary>
    /// <param name="wholeWrites"><see cref="NftTable.WholeWrites"/>. After a whole write, all rules count as new.</param>
    /// <param name="lacksSource">Finds flows that began without a translation of their source that they need.</param>
    public string? Apply(Dictionary<Front, IPEndPoint[]> wanted, int wholeWrites, Func<Flow, bool>? lacksSource = null)
    {
        bool isNew = wholeWrites != _wholeWrites;
        Dictionary<Front, IPEndPoint[]> changed = wanted.Keys.Union(_inForce.Keys)
            .Where(front => isNew || MayContradict(_inForce.GetValueOrDefault(front, []), wanted.GetValueOrDefault(front, [])))
            .ToDictionary(front => front, front => wanted.GetValueOrDefault(front, []));
        try
        {
            if (changed.Count > 0 || (isNew && lacksSource is not null)) Forget(wanted, changed, isNew ? lacksSource : null);
            (_inForce, _wholeWrites) = (wanted, wholeWrites);
            return ForgetHalfOpen();
        }
        catch (NetlinkException failure)
        {
            return Describe(failure);
        }
    }

    /// <summary>Removes the contradicting connections that have stayed half open. Call this every few seconds.</summary>
    /// <returns>Null, or what failed.</returns>
    public string? ForgetHalfOpen()
    {
        HashSet<Flow> due = [.. _halfOpen.Keys.Where(flow => Stopwatch.GetElapsedTime(_halfOpen[flow]) >= HandshakeTime)];
        if (due.Count == 0) return null;
        try
        {
            using NetlinkSocket flows = NetlinkSocket.Open(NetlinkSocket.Netfilter);
            FlowRequests.Forget(flows, family, due.Contains);
        }
        catch (NetlinkException failure)
        {
            return Describe(failure);
        }
        foreach (Flow flow in due) _halfOpen.Remove(flow);
        return null;
    }

    private static string Describe(NetlinkException failure) =>
        $"clients may have to wait, because their old flows cannot be deleted from the kernel: {failure.Message}";

    /// <summary>A further backend contradicts no flow, so it does not cost a listing of all flows.</summary>
    private static bool MayContradict(IPEndPoint[] before, IPEndPoint[] now) =>
        !before.SequenceEqual(now) && (before.Length == 0 || before.Except(now).Any());

    private void Forget(
        Dictionary<Front, IPEndPoint[]> wanted, Dictionary<Front, IPEndPoint[]> changed, Func<Flow, bool>? lacksSource)
    {
        using NetlinkSocket routes = NetlinkSocket.Open(), flows = NetlinkSocket.Open(NetlinkSocket.Netfilter);
        HashSet<IPAddress> local = [.. RouteRequests.ListAddresses(routes, "", family).Select(own => own.Address)];
        FlowRequests.Forget(flows, family, flow =>
        {
            var front = new Front(flow.To.Address, flow.To.Port, flow.IsTcp);
            // A rule for one address and port takes precedence over a rule for all addresses of the machine, or for all ports.
            if (!wanted.ContainsKey(front) && !changed.ContainsKey(front))
            {
                front = local.Contains(flow.To.Address) ? front with { Address = null } : front with { Port = Front.Wildcard };
            }
            IPEndPoint server = front.Port == Front.Wildcard ? new(flow.Server.Address, Front.Wildcard) : flow.Server;
            bool contradicts = changed.TryGetValue(front, out IPEndPoint[]? backends) && !backends.Contains(server);
            if (!flow.IsHalfOpen) return contradicts || (!local.Contains(flow.Server.Address) && lacksSource?.Invoke(flow) == true);
            if (contradicts) _halfOpen.TryAdd(flow, Stopwatch.GetTimestamp());
            return false;
        });
    }
}
