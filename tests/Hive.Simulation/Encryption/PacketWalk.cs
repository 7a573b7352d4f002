using System.Net;
using System.Text.RegularExpressions;
using Hive.Network.Nftables;
using Hive.Platform.Netlink;

namespace Hive.Simulation.Encryption;

internal readonly record struct Packet(IPAddress From, IPAddress To, int Mark = 0);

internal enum PacketFate { Encrypted, Dropped, Clear }

/// <summary>Follows a packet through a kernel's rules as Linux does. The main table has a default route to the wire.</summary>
internal static partial class PacketWalk
{
    public static PacketFate Follow(SimTunnelKernel kernel, Packet packet)
    {
        if (FindRoute(kernel, packet) is { } route) return route.Link == kernel.Device ? PacketFate.Encrypted : PacketFate.Dropped;
        bool isDropped = kernel.Filter is { } filter && filter.Chains["leaving"].Any(rule => Drops(filter, rule, packet));
        return isDropped ? PacketFate.Dropped : PacketFate.Clear;
    }

    private static KernelRoute? FindRoute(SimTunnelKernel kernel, Packet packet)
    {
        bool Matches(KernelRule rule) =>
            rule.From?.Contains(packet.From) != false && rule.To?.Contains(packet.To) != false && (packet.Mark & rule.Mark) == rule.Mark;

        if (!kernel.ListRules().Any(Matches)) return null;
        return kernel.ListRoutes().Where(route => route.To.Contains(packet.To)).MinBy(route => (-route.To.PrefixLength, route.Metric));
    }

    private static bool Drops(NftContents filter, string rule, Packet packet)
    {
        if (Condition().Replace(rule, "") != "drop") throw new NotSupportedException($"the twin cannot read the rule: {rule}");
        return Condition().Matches(rule).All(condition =>
        {
            string[] values = condition.Groups["set"].Success
                ? [.. filter.Elements.Keys.Where(one => one.Set == condition.Groups["set"].Value).Select(one => $"{one.Key}/32")]
                : condition.Groups["list"].Value.Split(", ");
            return condition.Groups["field"].Value switch
            {
                "meta mark" => values.Any(value => Convert.ToInt32(value, 16) == packet.Mark),
                "ip saddr" => values.Any(value => IPNetwork.Parse(value).Contains(packet.From)),
                _ => values.Any(value => IPNetwork.Parse(value).Contains(packet.To)),
            };
        });
    }

    [GeneratedRegex(@"(?<field>ip saddr|ip daddr|meta mark) (@(?<set>\S+)|\{ (?<list>[^}]*) \}) ")]
    private static partial Regex Condition();
}
