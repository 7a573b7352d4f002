using System.Collections.Immutable;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Hive.Client.Connections;
using Hive.Drone.Contracts;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Drone.Shell;

/// <summary>Configuration of a drone.</summary>
public sealed record DroneOptions
{
    /// <summary>Name of the node: a lower-case DNS name, unique in the cluster.</summary>
    public required string NodeName { get; init; }

    /// <summary>Kubernetes API addresses of the queens, such as <c>https://127.0.0.1:16443</c>.</summary>
    public required QueenAddresses Queens { get; init; }

    /// <summary>Adds the addresses of running queens to <see cref="Queens"/>, and stores them for the next start.</summary>
    public Action<IReadOnlyList<Uri>> LearnQueens { get; init; } = _ => { };

    /// <summary>
    /// Certificate and key for <c>system:node:NAME</c> in <c>system:nodes</c>. Presented to the
    /// queens, and on this drone's own port. The creator of these options renews it.
    /// </summary>
    public required OwnCertificate Certificate { get; init; }

    /// <summary>The cluster's authority. The drone trusts only its certificates.</summary>
    public required X509Certificate2 Authority { get; init; }

    /// <summary>Address of the drone's own port. Port 0 selects a free one.</summary>
    public IPEndPoint Listen { get; init; } = new(IPAddress.Loopback, 0);

    /// <summary>
    /// The drone's data directory: journal, volumes, and containers of the process runtime. Must
    /// not be shared.
    /// </summary>
    public required string DataDirectory { get; init; }

    /// <summary>
    /// Folder with manifests of pods that this node runs by itself. Null: <c>manifests</c> in
    /// <see cref="DataDirectory"/>.
    /// </summary>
    public string? ManifestDirectory { get; init; }

    /// <summary>
    /// The folder in which add-ons expect <c>log/pods</c>, <c>log/containers</c> and
    /// <c>lib/kubelet/device-plugins</c>, usually <c>/var</c>. Null: the drone offers none of them.
    /// </summary>
    public string? VarFolder { get; init; }

    public RuntimeChoice Runtime { get; init; } = RuntimeChoice.Auto;

    /// <summary>Socket of the Docker engine.</summary>
    public string DockerSocket { get; init; } = "/var/run/docker.sock";

    /// <summary>Socket of containerd.</summary>
    public string ContainerdSocket { get; init; } = "/run/containerd/containerd.sock";

    /// <summary>Connects pods with each other. Null: pods use the runtime's own network.</summary>
    public IPodNetwork? Network { get; init; }

    /// <summary>Returns the address of the cluster's DNS server, or null if this node has none.</summary>
    public Func<IPAddress?> ClusterDns { get; init; } = () => null;

    /// <summary>
    /// The Services of a namespace as this node's network has heard of them; null: ask the queens. A start of a container needs them for
    /// its variables.
    /// </summary>
    public Func<string, ImmutableArray<Service>?> KnownServices { get; init; } = _ => null;

    /// <summary>What this machine lacks to run the cluster's pods, or empty. The node is not ready meanwhile.</summary>
    public Func<string> Obstacle { get; init; } = () => "";

    /// <summary>Told whether this machine may act in the node's name. The first call comes during the start.</summary>
    public Action<SessionView> SessionChanged { get; init; } = _ => { };

    /// <summary>The address that the cluster has for this node, as the node's network has heard it. Null if it is not known.</summary>
    public Func<string?> KnownAddress { get; init; } = () => null;

    /// <summary>Labels of the Node, in addition to those that every node has.</summary>
    public StringMap Labels { get; init; } = StringMap.Empty;

    /// <summary>Returns the cluster's current settings: the same instance as long as none changes.</summary>
    public Func<ClusterSettings> Settings { get; init; } = () => ClusterSettings.Defaults;

    /// <summary>See <see cref="Pods.NodeFacts.AllowedSysctls"/>.</summary>
    public IReadOnlyList<string> AllowedSysctls { get; init; } = [];

    /// <summary>Taints with which the Node is created.</summary>
    public IReadOnlyList<Taint> Taints { get; init; } = [];

    /// <summary>
    /// Resources available to pods, if different from the machine's: <c>cpu</c>, <c>memory</c>,
    /// <c>pods</c>, <c>ephemeral-storage</c>.
    /// </summary>
    public OrdinalMap<Quantity> Allocatable { get; init; } = OrdinalMap<Quantity>.Empty;

    /// <summary>
    /// The node's address for other machines. Null: the address in <see cref="Listen"/>, or the
    /// machine's first one.
    /// </summary>
    public IPAddress? Address { get; init; }

    /// <summary>True if the node also needs an address of the other family, because the cluster is dual-stack.</summary>
    public bool IsDualStack { get; init; }

    /// <summary>
    /// Returns true if the machine is shutting down. Called when the drone is disposed; pods are
    /// then stopped first.
    /// </summary>
    public Func<Task<bool>> MachineStops { get; init; } = MachineShutdown.IsUnderWayAsync;

    /// <summary>
    /// Removes all pods when the drone is disposed. By default they continue to run, and the next
    /// process of this drone adopts them.
    /// </summary>
    public bool RemovePodsAtExit { get; init; }

    /// <summary>What this drone has seen of the store's history. The default keeps it only in memory.</summary>
    public HistoryWitness History { get; init; } = new(default, _ => true);

    public ILogger Log { get; init; } = NullLogger.Instance;

    /// <summary>Metrics of this process, added to <c>/metrics</c>.</summary>
    public IReadOnlyList<IMetricsSource> MetricsSources { get; init; } = [];

    /// <summary>Runs the background loops. A host passes its own supervisor, which logs and reports their failures.</summary>
    public LoopSupervisor Loops { get; init; } = new(TimeProvider.System);

    /// <summary>Prints the text of a task.</summary>
    public Action<string> PrintTask { get; init; } = _ => { };

    public TimeProvider Clock { get; init; } = TimeProvider.System;
}
