using System.Collections.Immutable;
using System.Net;

namespace Hive.Diagnoses;

/// <summary>The callers other than pods that policies admit to one port of a pod.</summary>
internal sealed record Entrance(bool NamesIngress, IReadOnlyList<AddressBlock> Blocks)
{
    private readonly (IPNetwork Range, ImmutableArray<IPNetwork> Except)[] _ranges =
        [.. Blocks.Select(block => block.Read()).OfType<(IPNetwork, ImmutableArray<IPNetwork>)>()];

    /// <summary>True if a machine may call a pod on this node. No policy stops the pod's own machine.</summary>
    public bool Admits(Machine machine, string node) => machine.Nodes.Contains(node) || machine.SourcesTo(node).Any(Contains);

    public bool AdmitsIngressOf(Machine machine, string node) => Admits(machine, node) || machine.Ingresses.Any(Contains);

    /// <summary>Like <see cref="AdmitsIngressOf"/>, if policies also stop the Ingress of a pod's own machine.</summary>
    public bool AdmitsAddressOf(Machine machine) => machine.Ingresses.Append(machine.Address).Any(Contains);

    private bool Contains(IPAddress address) =>
        _ranges.Any(block => block.Range.Contains(address) && !block.Except.Any(part => part.Contains(address)));
}
