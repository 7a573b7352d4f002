using System.Collections.Immutable;
using Hive.Objects;

namespace Hive.Control.Scheduling;

/// <summary>A port of the node that a pod requests.</summary>
public readonly record struct HostPort(string Address, string Protocol, int Port)
{
    /// <summary>
    /// True if the ports conflict: same number, protocol and address. An unspecified address means
    /// all addresses.
    /// </summary>
    public bool Collides(in HostPort other) =>
        Port == other.Port && string.Equals(Protocol, other.Protocol, StringComparison.Ordinal)
        && (IsAny || other.IsAny || string.Equals(Address, other.Address, StringComparison.Ordinal));

    private bool IsAny => Address is "" or "0.0.0.0" or "::";
}

/// <summary>
/// Everything about a pod that affects where it can run. The scheduler treats pods with the same
/// shape alike, so results for one apply to the others. Units: milli-processors, bytes, pods.
/// </summary>
public sealed class PodShape
{
    private const string Cpu = "cpu", Memory = "memory", Ephemeral = "ephemeral-storage";

    private PodShape(Pod pod)
    {
        var requests = PodResources.Requests(pod.Spec);
        MilliCpu = requests.TryGetValue(Cpu, out var cpu) ? cpu.MilliValue : 0;
        MemoryBytes = requests.TryGetValue(Memory, out var memory) ? memory.Value : 0;
        EphemeralBytes = requests.TryGetValue(Ephemeral, out var ephemeral) ? ephemeral.Value : 0;
        Extended = [.. requests.Where(request => request.Key is not (Cpu or Memory or Ephemeral))
            .Select(request => (request.Key, request.Value.Value))];
        NewFeatures = [.. KubeletFeatures.NeededBy(pod.Spec)];
        NodeSelector = pod.Spec.NodeSelector;
        Affinity = pod.Spec.Affinity;
        Tolerations = pod.Spec.Tolerations;
        Spread = pod.Spec.TopologySpreadConstraints;
        HostPorts = [.. PortsOf(pod.Spec)];
        Namespace = pod.Namespace;
        Labels = pod.Metadata.Labels;
        Owner = OwnerFacts.ControllerOf(pod)?.Uid ?? "";
        Priority = pod.Spec.Priority ?? 0;
        AffinityTerms = PodTerm.Of(Affinity?.PodAffinity?.RequiredDuringSchedulingIgnoredDuringExecution, Namespace);
        AntiAffinityTerms = PodTerm.Of(Affinity?.PodAntiAffinity?.RequiredDuringSchedulingIgnoredDuringExecution, Namespace);
        PreferredTerms = [.. PodTerm.Of(Affinity?.PodAffinity?.PreferredDuringSchedulingIgnoredDuringExecution, Namespace, +1),
            .. PodTerm.Of(Affinity?.PodAntiAffinity?.PreferredDuringSchedulingIgnoredDuringExecution, Namespace, -1)];
    }

    public long MilliCpu { get; }
    public long MemoryBytes { get; }
    public long EphemeralBytes { get; }

    /// <summary>Other requested resources, sorted by name.</summary>
    public IReadOnlyList<(string Name, long Amount)> Extended { get; }
    public StringMap NodeSelector { get; }
    public Affinity? Affinity { get; }
    public IReadOnlyList<Toleration> Tolerations { get; }
    public IReadOnlyList<TopologySpreadConstraint> Spread { get; }
    public IReadOnlyList<HostPort> HostPorts { get; }
    public string Namespace { get; }
    public StringMap Labels { get; }

    /// <summary>
    /// UID of the controller, for spreading its pods. Empty for a pod without a controller.
    /// </summary>
    public string Owner { get; }

    public int Priority { get; }

    /// <summary>The pod's features that an earlier drone may lack.</summary>
    public ImmutableArray<ApiFeature> NewFeatures { get; }

    /// <summary>Required affinity: pods that must be in the same domain.</summary>
    public IReadOnlyList<PodTerm> AffinityTerms { get; }

    /// <summary>Required anti-affinity: pods that must not be in the same domain.</summary>
    public IReadOnlyList<PodTerm> AntiAffinityTerms { get; }

    /// <summary>Preferred affinity and anti-affinity.</summary>
    public IReadOnlyList<PodTerm> PreferredTerms { get; }

    /// <summary>True if the pod affects the placement of the pods that its terms select.</summary>
    public bool HasTerms => AffinityTerms.Count + AntiAffinityTerms.Count + PreferredTerms.Count > 0;

    /// <summary>True if the placement depends on other pods.</summary>
    public bool LooksAtOtherPods => Spread.Count > 0 || HasTerms;

    /// <summary>What the pod's claims demand of a node. Null if they demand nothing.</summary>
    internal VolumeRules? Volumes { get; private set; }

    public static PodShape Of(Pod pod) => new(pod);

    internal PodShape With(VolumeRules? volumes)
    {
        if (volumes is null) return this;
        var shape = (PodShape)MemberwiseClone();
        shape.Volumes = volumes;
        return shape;
    }

    private static IEnumerable<HostPort> PortsOf(PodSpec spec)
    {
        foreach (var container in spec.InitContainers.Where(init => init.RestartPolicy == "Always").Concat(spec.Containers))
        {
            foreach (var port in container.Ports)
            {
                int number = port.HostPort > 0 ? port.HostPort : spec.HostNetwork ? port.Port : 0;
                if (number > 0) yield return new HostPort(port.HostIP, port.Protocol.Length == 0 ? Protocol.TCP : port.Protocol, number);
            }
        }
    }
}
