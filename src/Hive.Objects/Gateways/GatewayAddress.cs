using System.Net.Sockets;

namespace Hive.Objects;

/// <summary>The address that a Gateway names, in <c>spec.addresses</c> or as the controllers of load balancers expect it.</summary>
/// <param name="Address">Empty if it names none, or has a problem.</param>
internal sealed record GatewayAddress(string Address, GatewayProblem? Problem)
{
    private const string Exposure = "Without an address of its own, the Gateway is served on every node and at the setting ingressAddress";

    /// <summary>Those of MetalLB, Cilium and kube-vip.</summary>
    private static readonly string[] Keys =
    [
        "metallb.io/loadBalancerIPs", "metallb.universe.tf/loadBalancerIPs", "lbipam.cilium.io/ips", "io.cilium/lb-ipam-ips",
        "kube-vip.io/loadbalancerIPs",
    ];

    public static GatewayAddress Of(SpecReader spec, StringMap annotations)
    {
        IEnumerable<string> annotated = Keys.SelectMany(key => (annotations.Get(key) ?? "").Split(',', StringSplitOptions.TrimEntries));
        IEnumerable<string> listed = spec.Items("addresses").Select(address => address.Text("value") ?? "");
        string[] named = [.. listed.Concat(annotated).Where(address => address.Length > 0).Distinct()];
        if (named is [var only] && IsHostAddress(only)) return new(only, null);
        if (named.Length > 0)
        {
            return new("", new("UnsupportedAddress", $"a Gateway can have one IPv4 address, and not {string.Join(" and ", named)}"));
        }

        // Other controllers may choose a private address by any label or annotation there.
        return spec.FindUnknown("gatewayClassName", "listeners", "addresses") == "infrastructure"
            ? new("", new("Invalid", $"spec.infrastructure names no address. Name one in spec.addresses. {Exposure}"))
            : new("", null);
    }

    private static bool IsHostAddress(string text) =>
        AddressText.Address(text) is { AddressFamily: AddressFamily.InterNetwork } address && address.ToString() == text;
}
