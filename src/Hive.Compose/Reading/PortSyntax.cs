using System.Net;

namespace Hive.Compose;

/// <summary>Expands <c>[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]</c> to one mapping for each target port.</summary>
internal static class PortSyntax
{
    public static IEnumerable<Element> Expand(Element port)
    {
        string spelling = $"{port.ToJson()}";
        List<Element> ports = port.Mapping is null ? Parse(port) : [port];
        foreach (Element one in ports)
        {
            one.SetDefault("protocol", "tcp");
            one.SetDefault("mode", "ingress");
        }
        return ports.Select(one => one with { Spelling = spelling });
    }

    /// <summary>The ports of <c>80</c> or <c>80-89</c>.</summary>
    public static int[] Range(Element range)
    {
        int[] ends = [.. range.Text.Split('-', 2).Select(end => range.NewText(end).AsPort())];
        if (ends[0] > ends[^1]) throw range.Mistake($"the range {range.Text} ends before it begins");
        return [.. Enumerable.Range(ends[0], ends[^1] - ends[0] + 1)];
    }

    private static List<Element> Parse(Element port)
    {
        string[] halves = port.Text.Split('/', 2);
        string protocol = halves is [_, { Length: > 0 } given] ? given.ToLowerInvariant() : "tcp";
        port.NewText(protocol).OneOf("tcp", "udp", "sctp");

        string[] parts = halves[0].Split(':');
        string address = string.Join(':', parts.SkipLast(2)).Trim('[', ']');
        if (address.Length > 0 && !IPAddress.IsValid(address)) throw port.Mistake($"\"{address}\" is not an IP address");

        string published = parts.Length > 1 ? parts[^2] : "";
        int[] targets = Range(port.NewText(parts[^1]));
        int[] outer = published is "" or "0" ? [] : Range(port.NewText(published));
        bool isPaired = outer.Length == targets.Length;
        if (!isPaired && outer.Length > 0 && targets.Length > 1) throw port.Mistake("both ranges must have the same length");

        var ports = new List<Element>();
        foreach ((int index, int target) in targets.Index())
        {
            Element one = port.NewMapping().Set("target", $"{target}").Set("protocol", protocol);
            if (address.Length > 0) one.Set("host_ip", address);
            if (published.Length > 0) one.Set("published", isPaired ? $"{outer[index]}" : published);
            ports.Add(one);
        }
        return ports;
    }
}
