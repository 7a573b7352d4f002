using System.Text.Json;
using System.Text.Json.Serialization;

namespace Hive.Objects.Contracts;

/// <summary>Body of <c>POST /hive/v1/drones/NODE/session</c>.</summary>
public sealed record SessionRequest(string? NodeUid, string? BootId)
{
    /// <summary>In the query of a drone's other writes: the lease of its newest session.</summary>
    public const string Parameter = "droneSession";

    /// <summary>The reason of the refusal while the session from before the machine's reboot still lives.</summary>
    public const string EarlierBoot = "EarlierBoot";

    /// <summary>The machine's primary IP address. Drones of earlier releases send none.</summary>
    public string? Address { get; init; }

    /// <summary>The hardware address of the interface with that address. Null if it has none.</summary>
    public string? Hardware { get; init; }

    /// <summary>True if the drone's folder had its last session with other hardware. Null if that is not known.</summary>
    public bool? IsOnOtherHardware { get; init; }

    /// <summary>True if the queens have told this machine that another one has the node's name.</summary>
    public bool WasRefused { get; init; }
}

public sealed record SessionAnswer(string Lease, long TtlSeconds);

/// <summary>Body of <c>POST /hive/v1/drones/NODE/renew</c>.</summary>
/// <param name="Sequence">A number chosen by the drone and returned in the answer. So the drone
/// knows when the answered request was sent.</param>
public sealed record RenewRequest(string? Lease, long Sequence);

public sealed record RenewAnswer(long Sequence, long TtlSeconds)
{
    /// <summary>If this queen fails, the drone opens each of its watches again at a random moment within this time.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int SpreadMilliseconds { get; init; }

    /// <summary>True while this queen's disk is slow. The drone then has more patience with its own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasSlowDisk { get; init; }

    /// <summary>Changes with the cluster's settings. Null from a queen of an earlier release, which the drone must poll.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? SettingsRevision { get; init; }

    /// <summary>True while an upgrade needs the machines. Null from a queen of an earlier release.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsUpgradeWanted { get; init; }
}

/// <summary>Body of <c>POST /hive/v1/join</c>. The request has a join token as its bearer token.</summary>
public sealed record JoinRequest(string? Node, string? Csr);

/// <summary>Body of <c>POST /hive/v1/drones/NODE/certificate</c>.</summary>
public sealed record CertificateBody(string? Csr);

/// <param name="Cluster">The cluster file without drones, which the machine stores.</param>
public sealed record JoinAnswer(string Certificate, string Ca, string[] Queens, string? Cluster = null);

/// <summary>Answer of <c>GET /hive/v1/authority</c>.</summary>
/// <param name="Ca">The authority's certificate (PEM). The client knows its hash, so TLS is not
/// needed.</param>
public sealed record AuthorityAnswer(string Ca);

/// <summary>Body of <c>POST /hive/v1/drones/NODE/peer</c>: the certificate (PEM) of a drone that calls this one.</summary>
public sealed record PeerRequest(string? Certificate);

/// <param name="Problem">Why the certificate is void. Empty if no removal has voided it.</param>
public sealed record PeerAnswer(string Problem);

/// <summary>Answer of <c>POST /hive/v1/drones/NODE/remove</c>.</summary>
/// <param name="RemovedAt">Seconds since 1970.</param>
public sealed record RemoveAnswer(string Node, long RemovedAt);

/// <summary>One pod in a status batch.</summary>
/// <param name="Removed">True if nothing is left of the pod on the node. If the pod is being
/// deleted, its object is removed together with this last status.</param>
public sealed record ReportedPod(string? Namespace, string? Name, string? Uid, JsonElement Status, bool Removed);

/// <summary>Body of <c>POST /hive/v1/drones/NODE/status</c>.</summary>
public sealed record StatusRequest(string? Lease, ReportedPod[]? Pods);

/// <param name="Outcome">Committed, Conflict, Gone or Fenced.</param>
public sealed record PodOutcome(string Uid, string Outcome, string ResourceVersion, string? Reason = null);

public sealed record StatusAnswer(PodOutcome[] Outcomes);

/// <summary>Publishes a drone's <see cref="TunnelIdentity"/>. An empty key withdraws it.</summary>
/// <param name="Addresses">All addresses of the machine. A call from another address has passed NAT.</param>
public sealed record TunnelRequest(string? Key, int Port, IReadOnlyList<string>? Addresses, string? Release = null);
