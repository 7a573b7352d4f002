using System.Collections.Immutable;
using Hive.Objects.Contracts;

namespace Hive.Objects;

/// <summary>A network policy with its selectors compiled.</summary>
internal sealed class CompiledPolicy
{
    private readonly LabelQuery _pods;

    public CompiledPolicy(NetworkPolicy policy)
    {
        Namespace = policy.Metadata.Namespace;
        Name = policy.Metadata.Name;
        Owner = new RuleOwner(nameof(NetworkPolicy), Namespace, Name, policy.Metadata.Uid);
        _pods = Compile(policy.Spec.PodSelector);
        ForIngress = policy.Spec.PolicyTypes.Contains(PolicyType.Ingress);
        BindsIngress = IngressPeer.IsBoundBy(policy);
        ForEgress = policy.Spec.PolicyTypes.Contains(PolicyType.Egress);
        Ingress = [.. policy.Spec.Ingress.Select(rule => new CompiledRule(rule.From, rule.Ports))];
        Egress = [.. policy.Spec.Egress.Select(rule => new CompiledRule(rule.To, rule.Ports))];
    }

    public string Namespace { get; }

    public string Name { get; }

    public RuleOwner Owner { get; }

    public bool ForIngress { get; }

    /// <inheritdoc cref="IngressPeer.BindingAnnotation"/>
    public bool BindsIngress { get; }

    public bool ForEgress { get; }

    public ImmutableArray<CompiledRule> Ingress { get; }

    public ImmutableArray<CompiledRule> Egress { get; }

    public bool Selects(Pod pod) => _pods.Matches(pod.Metadata.Labels);

    /// <summary>
    /// An invalid selector matches nothing. Validation rejects such selectors before they are
    /// stored.
    /// </summary>
    public static LabelQuery Compile(LabelSelector selector) => LabelQuery.TryCompile(selector, out var query) ? query : LabelQuery.Nothing;
}

/// <summary>One rule of a policy: the allowed peers and ports.</summary>
internal sealed class CompiledRule(IReadOnlyList<NetworkPolicyPeer> peers, IReadOnlyList<NetworkPolicyPort> ports)
{
    /// <summary>The rule has no list of peers, so it allows all of them.</summary>
    public bool IsForEverybody => peers.Count == 0;

    public ImmutableArray<AddressBlock> Blocks { get; } =
        [.. peers.Select(peer => peer.IpBlock).OfType<IPBlock>().Select(block => new AddressBlock(block.Cidr, [.. block.Except]))];

    /// <summary>
    /// Selectors for pods: by the labels of their namespace and their own. Without a query for
    /// namespaces, only the policy's namespace matches.
    /// </summary>
    public ImmutableArray<(LabelQuery? Namespaces, LabelQuery Pods)> Selectors { get; } =
    [
        .. peers.Where(peer => peer.IpBlock is null).Select(peer => (
            peer.NamespaceSelector is null ? null : CompiledPolicy.Compile(peer.NamespaceSelector),
            peer.PodSelector is null ? LabelQuery.Everything : CompiledPolicy.Compile(peer.PodSelector))),
    ];

    public bool HasPorts => ports.Count > 0;

    public ImmutableArray<PortSpan> NumberedPorts { get; } =
    [
        .. ports.Where(port => port.Port?.Text is null).Select(port => port.Port is { } first
            ? new PortSpan(TransportOf(port.Protocol), first.Int, port.EndPort ?? first.Int)
            : new PortSpan(TransportOf(port.Protocol), 0, 65_535)),
    ];

    /// <summary>Named ports, whose number can differ from pod to pod.</summary>
    public ImmutableArray<(string Transport, string Name)> NamedPorts { get; } =
        [.. ports.Where(port => port.Port?.Text is not null).Select(port => (TransportOf(port.Protocol), port.Port!.Value.Text!))];

    public static string TransportOf(string? protocol) => string.IsNullOrEmpty(protocol) ? "tcp" : protocol.ToLowerInvariant();
}
