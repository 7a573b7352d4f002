using System.Collections.Immutable;
using System.Net;
using System.Security.Cryptography;
using Hive.Api.Auditing;
using Hive.Api.Authentication;
using Hive.Api.Branches;
using Hive.Api.Documents;
using Hive.Api.History;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Webhooks;
using Hive.Objects;
using Hive.Objects.Contracts;
using Hive.Platform;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Hive.Api;

/// <summary>Configuration of a queen's Kubernetes API server.</summary>
public sealed record ApiServerOptions
{
    /// <summary>
    /// The listening address. Port 0 selects a free port (see <see cref="ApiServer.Endpoint"/>).
    /// </summary>
    public required IPEndPoint Listen { get; init; }

    /// <summary>A second address to listen on, which this machine has only at times. Null for none.</summary>
    public IPEndPoint? SharedListen { get; init; }

    /// <summary>
    /// This queen's certificate (O=hive:queens), presented to clients and drones, and the trusted
    /// authorities.
    /// </summary>
    public required TlsIdentity Tls { get; init; }

    public required ICertificateSigner Signer { get; init; }

    /// <summary>P-256 key that signs service account tokens. Must be the same on every queen.</summary>
    public required ECDsa ServiceAccountKey { get; init; }

    /// <summary>
    /// Returns the URLs of the queens' Kubernetes API for joining drones. Called at each join.
    /// </summary>
    public Func<ImmutableArray<string>> QueenUrls { get; init; } = static () => [];

    /// <summary>Returns the cluster file without drones, for joining machines. Called at each join.</summary>
    public Func<string?> ClusterFile { get; init; } = static () => null;

    /// <summary>Returns everything that a new queen needs. Called when one joins.</summary>
    public Func<Outcome<QueenGrant>> GrantQueen { get; init; } =
        static () => StatusErrors.Unavailable("this queen cannot add other queens");

    /// <summary>
    /// Range of the Services' cluster addresses. The first address belongs to the Service
    /// <c>kubernetes</c>.
    /// </summary>
    public AddressRanges ServiceRanges { get; init; } = AddressRanges.Parse("10.43.0.0/16");

    /// <summary>Hive's own version, for health and version answers.</summary>
    public string Version { get; init; } = HiveVersion.Text;

    /// <summary>Allows callers on this machine to submit tasks without credentials.</summary>
    public bool AnonymousTasksFromLoopback { get; init; } = true;

    /// <summary>
    /// Runs controllers and scheduler on copies of the cluster. Null: branches and placement
    /// reports are not available.
    /// </summary>
    public IRehearsals? Rehearsals { get; init; }

    /// <summary>
    /// Set in the server of a copy. It reaches webhooks as the cluster does, because the pods of a
    /// copy may not exist.
    /// </summary>
    internal AskWebhook? WebhooksOfCluster { get; init; }

    /// <summary>Set in the server of a copy whose writes may be committed, so they are no dry runs.</summary>
    internal bool IsTransaction { get; init; }

    /// <summary>Key prefixes that a copy of the cluster contains.</summary>
    public ImmutableArray<string> BranchPrefixes { get; init; } = [RegistryKeys.Root, HiveKeys.Sessions,
        HiveKeys.Queens, HiveKeys.ClusterCa, HiveKeys.Settings];

    /// <summary>How objects are stored. Must be the same as for this queen's control plane.</summary>
    public StorageCodec Storage { get; init; } = new(EncryptionKeys.None, new RecentParts());

    /// <summary>
    /// Objects that the control plane of this queen has decoded. Null: this API server decodes all
    /// by itself.
    /// </summary>
    public DecodedObjects? Objects { get; init; }

    /// <summary>The file with this queen's encryption keys. Null: they cannot be changed.</summary>
    public IEncryptionKeyFile? KeyFile { get; init; }

    /// <summary>This queen's timeline. Null for none. Its owner starts and stops it.</summary>
    public TimelineKeeper? Timeline { get; init; }

    /// <summary>What this server offers beside the objects, such as alerts and upgrades. Null for nothing.</summary>
    public FeatureSet? Features { get; init; }

    /// <summary>The audit log. Null for none. Its owner closes it.</summary>
    public AuditFile? Audit { get; init; }

    /// <summary>Defines which requests are recorded, and in how much detail.</summary>
    public AuditPolicy AuditPolicy { get; init; } = AuditPolicy.Default;

    public ApiLimits Limits { get; init; } = new();

    /// <summary>Metrics of other parts of this process, added to <c>/metrics</c>.</summary>
    public IReadOnlyList<IMetricsSource> MetricsSources { get; init; } = [];

    /// <summary>Runs the background loops. A host passes its own supervisor, which logs and reports their failures.</summary>
    public LoopSupervisor Loops { get; init; } = new(TimeProvider.System);

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public ILoggerFactory Log { get; init; } = NullLoggerFactory.Instance;
}
