namespace Hive.TestKit.Racks;

/// <summary>The firewall rules for the troubles that cut a part of a machine's connections. Pure.</summary>
internal static class CutLinks
{
    /// <summary>The shell command that replaces these rules.</summary>
    public static string Command(Func<Trouble, Parts, bool> has)
    {
        string client = Site.Address(Site.Client);
        string Rule(Trouble trouble, Parts parts, string match) => has(trouble, parts) ? $"{match} drop" : "";
        return $$"""
            nft -f - <<RULES
            table ip cuts
            delete table ip cuts
            table ip cuts {
              chain arriving {
                type filter hook prerouting priority -150
                {{Rule(Trouble.InboundCut, Parts.Both, $"iifname eth0 ip saddr != {client} ct direction original")}}
                {{Rule(Trouble.OutboundCut, Parts.Both, "iifname eth0 ct direction reply")}}
                {{Rule(Trouble.PortCut, Parts.Queen, $"tcp dport {Rack.PeerPort}")}}
                {{Rule(Trouble.PortCut, Parts.Queen, $"tcp sport {Rack.PeerPort}")}}
                {{Rule(Trouble.PortCut, Parts.Drone, $"tcp sport {Rack.ApiPort}")}}
              }
            }
            RULES
            """;
    }
}
