using System.Net;
using Hive.Drone.Contracts;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;

namespace Hive.Network;

/// <summary>Configuration of a node's network.</summary>
public sealed record NodeNetworkOptions
{
    /// <summary>Name of the node.</summary>
    public required string Node { get; init; }

    /// <summary>Identifies the cluster: the fingerprint of its authority.</summary>
    public required string Cluster { get; init; }

    /// <summary>The node's own address.</summary>
    public required IPAddress Address { get; init; }

    /// <summary>The ranges of the Services' cluster addresses.</summary>
    public required AddressRanges ServiceRanges { get; init; }

    /// <summary>The drone's data directory.</summary>
    public required string DataDirectory { get; init; }

    /// <summary>The ports for Ingresses.</summary>
    public IngressPorts Ingress { get; init; } = IngressPorts.Usual;

    /// <summary>For listening on all addresses of the cluster's families. The one of IPv6 includes IPv4.</summary>
    internal IPAddress AnyAddress => ServiceRanges.Families.Contains(IPFamily.IPv6) ? IPAddress.IPv6Any : IPAddress.Any;

    /// <summary>Told which queens live, whenever Services or their endpoints have changed.</summary>
    public Action<IReadOnlyList<Uri>> QueensSeen { get; init; } = _ => { };

    /// <summary>The cluster's settings as last known. Call <c>NodeNetwork.SettingsChanged</c> after a change.</summary>
    public Func<ClusterSettings> Settings { get; init; } = () => ClusterSettings.Defaults;

    /// <summary>Returns true once a queen has answered this process's request for the settings.</summary>
    public Func<bool> AreSettingsHeard { get; init; } = () => true;

    /// <summary>True if a queen has refused to send the settings, as those of an earlier release do.</summary>
    public Func<bool> AreSettingsRefused { get; init; } = () => false;

    /// <summary>The ranges from which all nodes get those of their pods.</summary>
    public IReadOnlyList<IPNetwork> PodRanges { get; init; } = [];

    /// <summary>Returns the addresses of the queens' API.</summary>
    public Func<IReadOnlyList<Uri>> Queens { get; init; } = () => [];

    public int DronePort { get; init; }

    /// <summary>All ports of queens and drones.</summary>
    public IReadOnlyList<int> MemberPorts { get; init; } = [];

    /// <summary>The queens' addresses in the cluster file, and their shared one.</summary>
    public IReadOnlyList<IPAddress> MemberAddresses { get; init; } = [];

    internal EncryptionState Encryption { get; } = new();

    /// <summary>Holds until <c>NodeNetwork.SessionChanged</c> is called.</summary>
    public NameStanding Standing { get; init; }

    public required ILogger Log { get; init; }

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Runs the background loops. A host passes its own supervisor, which logs and reports their failures.</summary>
    public LoopSupervisor Loops { get; init; } = new(TimeProvider.System);

    /// <summary>Collects what all parts of the network restore in the kernel.</summary>
    internal Repairs Repairs { get; } = new();

    /// <summary>Where a collection is stored for a start without queens.</summary>
    internal string StateFile(string name) => Path.Combine(DataDirectory, "network", "known", name);
}
