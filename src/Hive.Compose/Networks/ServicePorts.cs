using System.Net;

namespace Hive.Compose;

/// <summary>A port on which a container listens.</summary>
internal sealed record PodPort(int Number, string Protocol)
{
    public ServicePort ServedAt(int port) =>
        new() { Name = $"{Protocol.ToLowerInvariant()}-{port}", Protocol = Protocol, Port = port, TargetPort = Number };
}

/// <param name="Outer">Null if any free port will do.</param>
/// <param name="Address">Null for all addresses of all nodes.</param>
internal sealed record PublishedPort(PodPort Target, int? Outer, string? Address, string? AppProtocol);

/// <summary>Reads the ports of one service from <c>ports</c>, <c>expose</c> and <c>x-hive</c>.</summary>
internal sealed class ServicePorts
{
    private readonly ServiceScope _service;
    private readonly List<PodPort> _declared = [];

    public ServicePorts(ServiceScope service)
    {
        _service = service;
        foreach (Element port in service.Source.ItemsOf("ports")) AddPublished(port);
        foreach (Element port in service.Source.ItemsOf("expose")) AddExposed(port);
        if (service.Option("host") is { } host) Web = ChooseWebPort(host);
        Open = [.. Published.Select(port => port.Target).Append(Web).OfType<PodPort>().Distinct()];
    }

    public List<PublishedPort> Published { get; } = [];

    /// <summary>The port behind the service's Ingress. Null if it has none.</summary>
    public PodPort? Web { get; }

    /// <summary>The ports that callers outside the project reach.</summary>
    public IReadOnlyList<PodPort> Open { get; }

    public IEnumerable<PodPort> All => _declared.Union(Open);

    private static string ProtocolOf(Element protocol) =>
        protocol.NewText(protocol.Text.ToLowerInvariant()).OneOf("tcp", "udp", "sctp").ToUpperInvariant();

    private void AddExposed(Element port)
    {
        string[] halves = port.Text.Split('/', 2);
        string protocol = ProtocolOf(port.NewText(halves.ElementAtOrDefault(1) ?? "tcp"));
        _declared.AddRange(PortSyntax.Range(port.NewText(halves[0])).Select(number => new PodPort(number, protocol)));
    }

    private void AddPublished(Element port)
    {
        var target = new PodPort(port.Require("target").AsPort(), ProtocolOf(port.Require("protocol")));
        int? outer = port["published"] is { Text: not ("" or "0") } range ? PortSyntax.Range(range)[0] : null;
        IPAddress? address = AddressOf(port["host_ip"]);
        var published = new PublishedPort(target, outer, address?.ToString(), port["app_protocol"]?.Text);
        // Outside a swarm, both modes mean the same, and the name is only a comment.
        port.Require("mode").OneOf("ingress", "host");
        port.Remove("name");
        _declared.Add(target);

        if (_service["network_mode"]?.Text is "host" or "none")
        {
            _service.Remarks.Warn(port, "has no effect with this network_mode, as under Compose");
        }
        else if (address is not null && IPAddress.IsLoopback(address))
        {
            string forward = ShellCommand.Cite($"hive port-forward -n {_service.Project.Namespace} deploy/{_service.Name} {target.Number}");
            _service.Remarks.Warn(port, $"a port on loopback is not published. Reach it with {forward}");
        }
        else if (Isolation.IsInternal(_service))
        {
            _service.Remarks.Warn(port, "is not published, because the service has only internal networks");
        }
        else if (address is not null && outer is null) throw port.Mistake("a port on one address needs its published number");
        else if (!Published.Contains(published)) Published.Add(published);
    }

    /// <summary>Returns null for all addresses.</summary>
    private static IPAddress? AddressOf(Element? written)
    {
        if (written is null or { Text: "" or "0.0.0.0" or "::" }) return null;
        IPAddress address = AddressText.Address(written.Text) ?? throw written.Mistake($"\"{written.Text}\" is not an IP address");
        return address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
    }

    private PodPort ChooseWebPort(Element host)
    {
        if (_service.Option("port") is { } named) return new PodPort(named.AsPort(), "TCP");
        PodPort[] candidates = [.. _declared.Where(port => port.Protocol == "TCP").Distinct()];
        return candidates is [var only] ? only : throw host.Mistake("needs the port of the container, as in {host: NAME, port: 8080}");
    }
}
