using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Primitives;
using Hive.Queen;

namespace Hive.Configuration;

/// <summary>A queen in <c>cluster.json</c>. Addresses have the form <c>HOST:PORT</c>.</summary>
public sealed record QueenEntry
{
    public required string Name { get; init; }

    /// <summary>Address for the other queens.</summary>
    public required string Peer { get; init; }

    /// <summary>Address for etcd clients.</summary>
    public required string Etcd { get; init; }

    /// <summary>
    /// Address for etcd clients without TLS and credentials. Only loopback is allowed. Default:
    /// none.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? EtcdPlain { get; init; }

    /// <summary>Address for Kubernetes clients and drones. Null in a cluster that is only a store.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Api { get; init; }

    /// <summary>The address that tells to which machine the queen belongs.</summary>
    internal string Home => Api ?? Etcd;

    /// <summary>False if the port is 0. Such a queen is always the only one (<c>hive dev</c>).</summary>
    [JsonIgnore]
    public bool HasPeerPort => IPEndPoint.Parse(Peer).Port > 0;

    /// <summary>All addresses on which it listens.</summary>
    [JsonIgnore]
    public string[] Listens => [.. new[] { Peer, Etcd, Api, EtcdPlain }.OfType<string>()];

    /// <summary>
    /// The member id in hexadecimal, assigned when the queen was added to a running cluster. Null
    /// for the initial queens.
    /// </summary>
    [JsonPropertyName("id"), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? GivenId { get; init; }

    /// <summary>
    /// True if the queen was added to a running cluster. It then learns of the other members from
    /// the leader.
    /// </summary>
    [JsonIgnore]
    public bool Joins => GivenId is not null;

    /// <summary>
    /// The member id. For the initial queens it is derived from the name, so that all queens
    /// compute the same ids. For later queens it is assigned, so that a name can be reused but an
    /// id never is.
    /// </summary>
    [JsonIgnore]
    public MemberId Id => new(GivenId is { } given ? ParseId(given) ?? 0 : ClusterFile.StableHash("member " + Name));

    /// <summary>This queen as a voting member.</summary>
    public QueenMember ToMember() => new(Id, Name, HasPeerPort ? ["https://" + Peer] : [], ["https://" + Etcd], IsLearner: false);

    /// <summary>Null if the text is not an id.</summary>
    internal static ulong? ParseId(string text) =>
        ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) && id != 0 ? id : null;
}

/// <summary>A drone in <c>cluster.json</c>.</summary>
public sealed record DroneEntry
{
    public required string Name { get; init; }

    /// <summary>Address for queens: health checks, tasks, logs.</summary>
    public required string Listen { get; init; }

    /// <summary>
    /// <c>auto</c> (Docker if an engine answers, otherwise plain processes), <c>docker</c>,
    /// <c>containerd</c> or <c>process</c>.
    /// </summary>
    public string Runtime { get; set; } = "auto";

    /// <summary>Socket of the engine on the drone's machine; by default where the engine's own tools look.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Socket { get; set; }

    public SortedDictionary<string, string> Labels { get; set; } = new(StringComparer.Ordinal);

    /// <summary>Where add-ons find logs and sockets. Null: <c>/var</c> for an installed drone, otherwise nowhere.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? VarFolder { get; set; }

    /// <summary>Taints with which the Node is created, as <c>KEY[=VALUE]:EFFECT</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Taints { get; set; }

    /// <summary>Further kernel parameters that pods may set on this machine.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? AllowedSysctls { get; set; }
}

/// <summary>
/// The description of a cluster, <c>cluster.json</c>. All machines of a cluster use the same file.
/// </summary>
public sealed record ClusterFile
{
    public required string Name { get; init; }

    /// <summary>Folder for state, certificates and logs, relative to this file.</summary>
    public string Data { get; set; } = ".hive";

    /// <summary>True if the queens serve only the etcd API. They then run no controllers, and write no keys of their own.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool StoreOnly { get; set; }

    public IReadOnlyList<QueenEntry> Queens { get; set; } = [];
    public IReadOnlyList<DroneEntry> Drones { get; set; } = [];

    /// <summary>
    /// Range of the Services' cluster addresses: IPv4, IPv6, or both with a comma in between (dual
    /// stack), like Kubernetes' <c>--service-cluster-ip-range</c>.
    /// </summary>
    public string ServiceRange { get; set; } = "10.43.0.0/16";

    /// <inheritdoc cref="ServiceRange"/>
    [JsonIgnore]
    public AddressRanges ServiceRanges => AddressRanges.Parse(ServiceRange);

    /// <summary>
    /// Range of the pods' addresses in the same form: an IPv4 range from /8 to /16, of which each node
    /// gets a /24, and an IPv6 range from /48 to /56, of which each node gets a /64. If it is changed,
    /// existing nodes keep their part of the old range.
    /// </summary>
    public string PodRange { get; set; } = "10.42.0.0/16";

    /// <inheritdoc cref="PodRange"/>
    [JsonIgnore]
    public AddressRanges PodRanges => AddressRanges.Parse(PodRange);

    /// <summary>
    /// Addresses for Services of type LoadBalancer, such as <c>192.168.1.240-192.168.1.250</c>.
    /// They must be unused addresses in the nodes' network. Default: none.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? LoadBalancerRange { get; set; }

    /// <inheritdoc cref="LoadBalancerRange"/>
    [JsonIgnore]
    public AddressSpan? LoadBalancers => LoadBalancerRange is { } range && AddressSpan.TryParse(range, out AddressSpan? span) ? span : null;

    /// <summary>
    /// One address for the Kubernetes API, such as <c>192.168.1.200:6443</c>, which the leader holds. It must be
    /// unused in the queens' network. Default: none.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ApiAddress { get; set; }

    /// <summary>Port of each node for Ingresses without TLS. Default 80; 0 for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? IngressHttpPort { get; set; }

    /// <summary>Port of each node for Ingresses with TLS. Default 443; 0 for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? IngressHttpsPort { get; set; }

    /// <summary>The ports for Ingresses.</summary>
    [JsonIgnore]
    public IngressPorts Ingress => new(IngressHttpPort ?? IngressPorts.Usual.Http, IngressHttpsPort ?? IngressPorts.Usual.Https);

    /// <summary>
    /// Number of log entries after which a queen takes a snapshot. Half as many stay in the log for
    /// members that are behind. Default: see <see cref="QueenLimits"/>. Corresponds to etcd's
    /// <c>--snapshot-count</c>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? SnapshotEntries { get; set; }

    /// <summary>
    /// Maximum memory of the store, such as <c>2Gi</c>. Default: almost a quarter of the smallest queen's
    /// memory. Corresponds to etcd's <c>--quota-backend-bytes</c>.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? StoreQuota { get; set; }

    /// <inheritdoc cref="StoreQuota"/>
    [JsonIgnore]
    public long? StoreQuotaBytes => StoreQuota is { } text && Quantity.TryParse(text, out Quantity quota) ? quota.Value : null;

    /// <summary>The limits for queens of this cluster.</summary>
    [JsonIgnore]
    public QueenLimits Limits => SnapshotEntries is { } entries ? LimitsWith(entries) : new QueenLimits();

    /// <summary>
    /// Lets the leader answer linearizable reads without asking the other queens, by using a lease.
    /// This is faster if the queens are far apart. It is safe only if no machine's monotonic clock
    /// is more than a ninth too fast or too slow. So do not use it on virtual machines that are
    /// suspended or moved while they run. After a leader fails, the next election starts a quarter
    /// of a second later. Queens can be switched one by one, after all of them support the setting.
    /// If off, no clock matters.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReadsByLease { get; set; }

    /// <summary>
    /// Lets etcd clients connect with TLS and without a certificate. They are served only while etcd's
    /// authentication is on, and must log in.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool EtcdPasswords { get; set; }

    /// <summary>
    /// Enables the audit log on each queen, in the folder <c>audit</c> of the cluster's data.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Audit { get; set; }

    /// <summary>
    /// File with a Kubernetes audit policy, relative to this file. It enables the audit log and
    /// defines what is recorded.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? AuditPolicy { get; set; }

    /// <summary>The absolute path of <see cref="AuditPolicy"/>.</summary>
    [JsonIgnore]
    public string? AuditPolicyFile => AuditPolicy is { } file ? Path.GetFullPath(Path.Combine(Folder, file)) : null;

    /// <summary>
    /// Validity of certificates, such as <c>90d</c>. Default: one year. Queens and drones renew theirs
    /// at run time after two thirds of it.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? CertificateLife { get; set; }

    /// <summary>Further DNS names and IP addresses in the certificates of the queens, such as those of a load balancer.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? CertificateNames { get; set; }

    /// <summary>
    /// Distinguishes a restored cluster from the original one. Null for a cluster that was not
    /// restored.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? RestoredAs { get; set; }

    /// <summary>
    /// Derived from the cluster's name and the restore, so that members of different clusters
    /// refuse each other. It also depends on <see cref="StoreOnly"/>, so that controllers never start on
    /// the keys of a store.
    /// </summary>
    [JsonIgnore]
    public ClusterId Id => new(AdoptedIdentity.Parse(RestoredAs)
        ?? StableHash((StoreOnly ? "store " : "cluster ") + Name + (RestoredAs is null ? "" : " restored as " + RestoredAs)));

    /// <summary>The initial queens that are still in the file.</summary>
    [JsonIgnore]
    public IEnumerable<QueenEntry> Founders => Queens.Where(q => !q.Joins);

    /// <summary>True if the whole cluster runs on one machine, so that no files must be copied.</summary>
    [JsonIgnore]
    public bool IsOnLoopback => Queens.SelectMany(q => q.Listens).Concat(Drones.Select(d => d.Listen))
        .All(address => IPAddress.IsLoopback(IPEndPoint.Parse(address).Address));

    /// <summary>The folder of this file. <see cref="Data"/> is relative to it.</summary>
    [JsonIgnore]
    public string Folder { get; internal init; } = "";

    /// <summary>A leading <c>~/</c> is the home folder, unless an earlier release has made a folder of that name.</summary>
    [JsonIgnore]
    public string DataFolder => Data.StartsWith("~/", StringComparison.Ordinal) && !Directory.Exists(Path.Combine(Folder, Data))
        ? Path.GetFullPath(Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), Data[2..]))
        : Path.GetFullPath(Path.Combine(Folder, Data));

    /// <summary>The host names that the file had in place of addresses. Null if it was not read from a file.</summary>
    internal HostNames? Names { get; init; }

    /// <summary>The host names under which clients may reach a queen, besides its own name.</summary>
    public IEnumerable<string> NamesOf(QueenEntry queen) =>
        queen.Listens.Select(address => Names?.NameOf(address)).OfType<string>().Concat(CertificateNames ?? []).Distinct();

    /// <summary>A cluster on one machine, with one queen and one drone (<c>hive dev</c>).</summary>
    /// <param name="address">Address for other machines. By default, they cannot reach it.</param>
    public static ClusterFile Single(
        string name, string data, int apiPort, int etcdPort, int plainPort, int dronePort, string runtime, int peerPort = 0,
        string address = "127.0.0.1") => new()
        {
            Name = name,
            Data = data,
            Folder = Directory.GetCurrentDirectory(),
            Queens = [new QueenEntry
        {
            Name = "queen-1",
            Peer = $"{address}:{peerPort}",
            EtcdPlain = plainPort > 0 ? $"127.0.0.1:{plainPort}" : null,
            Etcd = $"{address}:{etcdPort}",
            Api = $"{address}:{apiPort}",
        }],
            Drones = [new DroneEntry { Name = "drone-1", Listen = $"{address}:{dronePort}", Runtime = runtime }],
        };

    public QueenEntry FindQueen(string name) => Queens.FirstOrDefault(q => q.Name == name)
        ?? throw new UsageException(
            $"the cluster file contains no queen \"{name}\"; it contains: {string.Join(", ", Queens.Select(q => q.Name))}");

    public DroneEntry FindDrone(string name) => Drones.FirstOrDefault(d => d.Name == name)
        ?? throw new UsageException(
            $"the cluster file contains no drone \"{name}\"; it contains: {string.Join(", ", Drones.Select(d => d.Name))}");

    /// <summary>Returns the file with other queens.</summary>
    /// <exception cref="UsageException">The result would be invalid.</exception>
    public ClusterFile With(IEnumerable<QueenEntry> queens)
    {
        ClusterFile changed = this with { Queens = [.. queens] };
        string? problem = ClusterFileRules.Problem(changed)
            ?? changed.Queens.Select(queen => queen.Name).Except(Queens.Select(queen => queen.Name))
            .Select(FoundingRules.NameProblem).FirstOrDefault(wrong => wrong is not null);
        return problem is not null ? throw new UsageException(problem) : changed;
    }

    /// <summary>The text of the file.</summary>
    public string ToJson() => JsonSerializer.Serialize(Names?.Restore(this) ?? this, ClusterFileJson.Default.ClusterFile);

    internal static QueenLimits LimitsWith(int snapshotEntries)
    {
        var usual = new QueenLimits();
        return usual with { SnapshotEntries = snapshotEntries, TrailingEntries = Math.Min(usual.TrailingEntries, snapshotEntries / 2) };
    }

    internal static ulong StableHash(string text)
    {
        ulong hash = BitConverter.ToUInt64(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        return hash == 0 ? 1 : hash & long.MaxValue;
    }
}

[JsonSourceGenerationOptions(
    MaxDepth = DeepJson.Depth,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, WriteIndented = true, ReadCommentHandling = JsonCommentHandling.Skip,
    AllowTrailingCommas = true, UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow, Converters = [typeof(WrittenSpan)])]
[JsonSerializable(typeof(ClusterFile))]
internal sealed partial class ClusterFileJson : JsonSerializerContext;
