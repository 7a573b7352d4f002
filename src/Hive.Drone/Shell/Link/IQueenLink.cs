using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Hive.Drone.Desired;
using Hive.Drone.Planning;
using Hive.Objects;
using Hive.Objects.Contracts;

namespace Hive.Drone.Shell;

/// <summary>
/// All calls from a drone to the queens. Each call tries several queens if necessary, and returns a
/// typed result after some seconds at most. None throws because a queen is unavailable.
/// </summary>
public interface IQueenLink : IStorageLink, IAsyncDisposable
{
    /// <summary>Creates the Node, or updates the existing one.</summary>
    /// <returns>The Node with its UID, or the reason why there is none.</returns>
    Task<LinkAnswer<Node>> RegisterAsync(Node node, CancellationToken cancellation);

    /// <summary>Like <see cref="GetNodeAsync"/>, but does not wait for a silent queen before it asks the next one.</summary>
    Task<LinkAnswer<Node>> FindOwnNodeAsync(string name, CancellationToken cancellation) => GetNodeAsync(name, cancellation);

    /// <summary>Requests the session lease of this node.</summary>
    Task<LinkAnswer<SessionGrant>> OpenSessionAsync(string node, SessionRequest request, CancellationToken cancellation);

    /// <summary>
    /// Renews the session. Returns after the renewal is committed. A time to live of zero means
    /// that the session has ended.
    /// </summary>
    Task<LinkAnswer<TimeSpan>> RenewAsync(string node, LeaseId lease, long sequence, CancellationToken cancellation);

    /// <summary>True if the queen that answered the last renewal has a slow disk.</summary>
    bool IsQueenSlow => false;

    /// <summary>
    /// Follows the pods bound to a node: first a complete set, then all changes. Sends a complete
    /// set again after a gap. <see cref="HistoryWitness.Believes"/> decides about a set that is
    /// older than <paramref name="reached"/>, or than an earlier one.
    /// </summary>
    IAsyncEnumerable<DesiredUpdate> FollowPodsAsync(string node, Revision reached, CancellationToken cancellation);

    /// <summary>Reports that the cluster lacks writes which the drone has seen. Returns the mark from which it goes on.</summary>
    Task<LinkAnswer<HistoryMark>> ReportForkAsync(string node, ForkReport report, CancellationToken cancellation) =>
        Task.FromResult(LinkAnswer<HistoryMark>.Failed(LinkFate.NotFound, "these queens keep no history"));

    /// <summary>Sends pod statuses with the session.</summary>
    Task<LinkAnswer<ImmutableArray<ReportOutcome>>> ReportAsync(string node, StatusBatch batch, CancellationToken cancellation);

    /// <summary>Watches an object until cancelled. Also reports a change when the watch begins, because it may have missed one.</summary>
    Task WatchAsync(Volumes.SourceName source, Action changed, CancellationToken cancellation);

    Task<LinkAnswer<Node>> GetNodeAsync(string name, CancellationToken cancellation);
    Task<LinkAnswer<Namespace>> GetNamespaceAsync(string name, CancellationToken cancellation);
    Task<LinkAnswer<ConfigMap>> GetConfigMapAsync(string space, string name, CancellationToken cancellation);
    Task<LinkAnswer<Secret>> GetSecretAsync(string space, string name, CancellationToken cancellation);
    Task<LinkAnswer<PersistentVolumeClaim>> GetClaimAsync(string space, string name, CancellationToken cancellation);
    Task<LinkAnswer<PersistentVolume>> GetPersistentVolumeAsync(string name, CancellationToken cancellation);
    Task<LinkAnswer<RuntimeClass>> GetRuntimeClassAsync(string name, CancellationToken cancellation);
    Task<LinkAnswer<ImmutableArray<Service>>> ListServicesAsync(string space, CancellationToken cancellation);

    /// <summary>Requests a token for the pod's service account.</summary>
    Task<LinkAnswer<string>> RequestTokenAsync(Pod pod, string audience, long expirationSeconds, CancellationToken cancellation);

    /// <summary>Announces until when this drone will be absent. Null: it has returned.</summary>
    Task<LinkAnswer<bool>> AnnounceAbsenceAsync(string node, DateTimeOffset? until, CancellationToken cancellation);

    /// <summary>Creates the mirror of a manifest pod.</summary>
    Task<LinkAnswer<Pod>> CreateMirrorAsync(Pod mirror, CancellationToken cancellation);

    /// <summary>Deletes a mirror at once. Returns Ok if there is none with this UID.</summary>
    Task<LinkAnswer<bool>> DeleteMirrorAsync(string space, string name, string uid, CancellationToken cancellation);

    /// <summary>Creates an Event, or updates the count of the one with the same name.</summary>
    Task<LinkAnswer<Event>> PostEventAsync(Event news, CancellationToken cancellation);

    /// <summary>The digests that the records of pushed images have for this node, by the records' names.</summary>
    /// <param name="image">Empty for all images.</param>
    Task<LinkAnswer<PushedRecords>> GetPushedAsync(string node, string image, CancellationToken cancellation) =>
        Task.FromResult(LinkAnswer<PushedRecords>.Failed(LinkFate.NotFound, "these queens keep no records"));

    /// <summary>A few other nodes to which an image was pushed.</summary>
    Task<ImmutableArray<ImageSource>> FindImageAsync(string node, string image, CancellationToken cancellation) =>
        Task.FromResult<ImmutableArray<ImageSource>>([]);

    /// <summary>Asks whether a removal has voided the certificate of another drone. The value is the reason, or empty.</summary>
    Task<LinkAnswer<string>> JudgePeerAsync(string node, string certificatePem, CancellationToken cancellation);

    /// <summary>Asks whom a token stands for.</summary>
    Task<LinkAnswer<TokenReview>> ReviewAsync(TokenReview review, CancellationToken cancellation);

    /// <summary>Asks whether a user may do something.</summary>
    Task<LinkAnswer<SubjectAccessReview>> ReviewAsync(SubjectAccessReview review, CancellationToken cancellation);

    /// <summary>Renews the kube-node-lease object, for Kubernetes clients that read it.</summary>
    Task<LinkAnswer<Lease>> RenewNodeLeaseAsync(string node, string nodeUid, CancellationToken cancellation);
}

/// <summary>The result of a call to the queens.</summary>
public enum LinkFate
{
    Ok,

    /// <summary>The queens have no such object.</summary>
    NotFound,

    /// <summary>The queens refused. A repetition will not help.</summary>
    Refused,

    /// <summary>Another client owns or has changed the object.</summary>
    Conflict,

    /// <summary>No queen answered in time. The call may or may not have taken effect.</summary>
    Unreachable,

    /// <summary>Another machine has the name of this node.</summary>
    Disputed,

    /// <summary>The session from before the reboot of this machine has not ended yet.</summary>
    EarlierBoot,

    /// <summary>The owner has removed this node, so the queens refuse all calls with its certificate.</summary>
    Removed,
}

/// <summary>The queens' answer, or the reason why there is none.</summary>
[SuppressMessage("Design", "CA1000", Justification = "A failure has no value from which its type could be inferred.")]
public readonly record struct LinkAnswer<T>(LinkFate Fate, T? Value, string Problem)
{
    public bool Ok => Fate == LinkFate.Ok;
    public static LinkAnswer<T> Of(T value) => new(LinkFate.Ok, value, "");
    public static LinkAnswer<T> Failed(LinkFate fate, string problem) => new(fate, default, problem);
}

/// <summary>A session lease and its duration.</summary>
public readonly record struct SessionGrant(LeaseId Lease, TimeSpan TimeToLive);

/// <summary>A change of the desired pods, or the information that no queen answers.</summary>
public readonly record struct DesiredUpdate(DesiredMessage? Message, string Problem);
