using System.Collections.Immutable;
using System.Net;
using Hive.Client.Kubernetes;
using Hive.Network.Feed;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;

namespace Hive.Network;

/// <summary>What this node knows about the cluster. All parts of its network read it. Thread-safe.</summary>
internal sealed class NetworkView(NodeNetworkOptions options)
{
    private long _changes;

    public Followed<Node> Nodes { get; } = new("/api/v1/nodes", options.StateFile("nodes"))
    {
        Accept = NodeOutline.Accept,
        AreSame = NodeOutline.AreSame,
    };

    public Followed<Service> Services { get; } = new("/api/v1/services", options.StateFile("services"));

    public Followed<EndpointSlice> Slices { get; } = new("/apis/discovery.k8s.io/v1/endpointslices", options.StateFile("endpointslices"));

    /// <summary>The nodes that this node's own probes have found dead.</summary>
    public IReadOnlySet<string> DeadNodes { get; set; } = ImmutableHashSet<string>.Empty;

    /// <summary>Grows with each change of anything that the parts read.</summary>
    public long Changes => Volatile.Read(ref _changes);

    public event Action? Changed;

    public bool IsComplete => Nodes.IsComplete && Services.IsComplete && Slices.IsComplete;

    public Node? OwnNode => Nodes.All().FirstOrDefault(node => node.Name == options.Node);

    public IngressState IngressState => IngressState.Of(Services.Find(IngressState.Namespace, IngressState.ServiceName));

    public bool HasOtherMachines => Nodes.All().Any(IsOtherMachine);

    /// <summary>Services and Ingresses use no endpoints of other nodes if nothing keeps their calls encrypted.</summary>
    public IEnumerable<Node> ReachableNodes => Nodes.All().Where(node => !options.Encryption.IsUnguarded || !IsOtherMachine(node));

    public BackgroundLoop[] Loops(KubernetesClient client) =>
    [
        .. Nodes.Loops("nodes", client, options, NoteChange),
        .. Services.Loops("services", client, options, NoteChange),
        .. Slices.Loops("endpointslices", client, options, NoteChange),
    ];

    /// <summary>Wakes all parts.</summary>
    public void NoteChange()
    {
        Interlocked.Increment(ref _changes);
        Changed?.Invoke();
    }

    private bool IsOtherMachine(Node node) => node.Name != options.Node
        && NodeRange.AddressesOf(node) is [var address, ..] && !IPAddress.IsLoopback(address) && !address.Equals(options.Address);
}
