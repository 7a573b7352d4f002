using System.Net;
using Hive.Network.Nftables;

namespace Hive.Network.Encryption;

/// <summary>
/// The second guard: an nftables table that drops pods' packets which leave or arrive in the clear. It also
/// steers forwarded calls into the tunnel, with a source address that brings the replies back there. Pure.
/// </summary>
internal static class TunnelRuleset
{
    public const string Purpose = "encryption";
    private const string Machines = "machines", Balancers = "balancers", NodePorts = "node-ports";

    public static string Skeleton(NodeNames names, NftFamily family)
    {
        string table = names.Table(Purpose), ip = family.Table, device = names.WireGuard;
        string tunnels = NodeNames.AnyWireGuard + "*", pods = NodeNames.AnyPodLink + "*";
        string toMachine = $"{ip} daddr @{Machines} ct direction original", mark = $"meta mark set {TunnelMark.Text}";
        return family.Delete(table) + $$"""
            table {{ip}} {{table}} {
              set {{Machines}} { type {{family.Type}}; }
              set {{Balancers}} { type {{family.Type}}; }
              set {{NodePorts}} { type inet_proto . inet_service; }
              chain clear {
              }
              chain leaving {
              }
              chain older {
              }
              chain source {
              }
              chain drone {
              }
              chain arrive {
                type filter hook prerouting priority raw; policy accept;
                iifname != "{{tunnels}}" iifname != "{{pods}}" iifname != "lo" jump clear
              }
              chain leave {
                type filter hook postrouting priority 90; policy accept;
                oifname != "{{tunnels}}" oifname != "{{pods}}" oifname != "lo" jump leaving
                oifname "{{device}}" tcp flags syn tcp option maxseg size set rt mtu
              }
              chain steer-forwarded {
                type filter hook prerouting priority -90; policy accept;
                {{toMachine}} ct status dnat {{mark}}
              }
              chain end-older {
                # The Ingress's connections from before the switch would get their replies in the clear.
                type filter hook output priority -95; policy accept;
                {{toMachine}} meta mark { {{TunnelMark.Text}}, {{IngressMark.Text}} } jump older
              }
              chain steer-own {
                type route hook output priority -90; policy accept;
                {{toMachine}} ct status dnat {{mark}}
                {{toMachine}} meta l4proto . th dport @{{NodePorts}} {{mark}}
              }
              chain prerouting {
                type nat hook prerouting priority -101; policy accept;
                iifname "{{device}}" jump drone
              }
              chain postrouting {
                type nat hook postrouting priority 99; policy accept;
                oifname "{{device}}" jump source
              }
            }

            """;
    }

    /// <param name="nodePorts">Elements such as <c>tcp . 30080</c>.</param>
    /// <param name="drone">Other drones reach it at the gateway too, because an address behind NAT may not be unique.</param>
    public static NftContents Write(NftFamily family, TunnelPlan plan, IPAddress? gateway, IEnumerable<string> nodePorts, IPEndPoint drone)
    {
        IEnumerable<IPNetwork> OfFamily(IEnumerable<IPNetwork> all) => all.Where(range => range.BaseAddress.AddressFamily == family.Family);
        string ip = family.Table, pods = $"{{ {string.Join(", ", OfFamily(plan.Pods))} }}";
        var contents = new NftContents { Family = family };
        foreach (IPNetwork machine in OfFamily(plan.Machines)) contents.Claim(Machines, $"{machine.BaseAddress}");
        foreach (IPNetwork balancer in OfFamily(plan.Balancers)) contents.Claim(Balancers, $"{balancer.BaseAddress}");
        foreach (string port in nodePorts) contents.Claim(NodePorts, port);
        contents.Chains["clear"] = [$"{ip} saddr {pods} drop", $"{ip} daddr {pods} drop"];
        contents.Chains["leaving"] =
        [
            $"{ip} daddr {pods} drop",
            $"{ip} daddr @{Machines} {ip} saddr {pods} drop",
            $"{ip} daddr @{Balancers} {ip} saddr {pods} drop",
            $"{ip} daddr @{Machines} meta mark {{ {TunnelMark.Text}, {IngressMark.Text} }} drop",
        ];
        contents.Chains["older"] = [$"{ip} saddr != {pods} meta l4proto tcp reject with tcp reset"];
        contents.Chains["source"] = gateway is null ? [] :
        [
            .. OfFamily(plan.Own).Select(own => $"{ip} saddr {own} return"),
            $"ct status dnat snat to {gateway}",
            $"{ip} saddr != {pods} snat to {gateway}",
        ];
        bool servesDrones = gateway is not null && drone.AddressFamily == family.Family && drone.Port > 0;
        contents.Chains["drone"] = servesDrones ? [$"{ip} daddr {gateway} tcp dport {drone.Port} dnat to {drone.Address}"] : [];
        return contents;
    }
}
