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

    private static readonly string[] PrivateWords = ["internal", "private", "lan", "local"];

    /// <param name="annotations">Those of the Gateway and of its infrastructure. A key may occur in both.</param>
    public static GatewayAddress Of(SpecReader spec, IReadOnlyList<KeyValuePair<string, string>> annotations)
    {
        IEnumerable<string> annotated = annotations.Where(one => Keys.Contains(one.Key))
            .SelectMany(one => one.Value.Split(',', StringSplitOptions.TrimEntries));
        IEnumerable<string> listed = spec.Items("addresses").Select(address => address.Text("value") ?? "");
        string[] named = [.. listed.Concat(annotated).Distinct()];
        if (named.Contains("")) return new("", new("UnsupportedAddress", $"its address is empty, and Hive chooses none. {Exposure}"));
        if (named is [var only] && IsHostAddress(only)) return new(only, null);
        if (named.Length > 0)
        {
            return new("", new("UnsupportedAddress", $"a Gateway can have one IPv4 address, and not {string.Join(" and ", named)}"));
        }

        if (annotations.FirstOrDefault(AsksForPrivateAddress).Key is { } key)
        {
            return new("", new("Invalid", $"the annotation {key} asks for a private address. Name one in spec.addresses. {Exposure}"));
        }

        // Other controllers may choose a private address by any label or annotation there.
        return spec.FindUnknown("gatewayClassName", "listeners", "addresses") == "infrastructure"
            ? new("", new("Invalid", $"spec.infrastructure names no address. Name one in spec.addresses. {Exposure}"))
            : new("", null);
    }

    /// <summary>Recognises the pools of MetalLB and the internal load balancers of clouds.</summary>
    private static bool AsksForPrivateAddress(KeyValuePair<string, string> annotation)
    {
        (string key, string value) = (annotation.Key, annotation.Value.Trim().ToLowerInvariant());
        if (key.EndsWith("load-balancer-internal", StringComparison.Ordinal)) return value != "false";
        bool choosesPool = key.EndsWith("/address-pool", StringComparison.Ordinal)
            || key.Contains("load-balancer-", StringComparison.Ordinal);
        return choosesPool && value.Split('-', '_').Intersect(PrivateWords).Any();
    }

    private static bool IsHostAddress(string text) =>
        AddressText.Address(text) is { AddressFamily: AddressFamily.InterNetwork } address && address.ToString() == text;
}
