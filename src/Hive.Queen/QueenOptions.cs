using System.Collections.Immutable;
using System.Net;
using Hive.Journal;
using Hive.Platform.Certificates;
using Hive.Platform.Loops;
using Hive.Primitives;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen;

/// <summary>Configuration of a queen.</summary>
public sealed record QueenOptions
{
    /// <summary>The directory of journal and snapshots. Each member needs its own.</summary>
    public required IDisk Disk { get; init; }

    /// <summary>
    /// The place of the member's <see cref="EndMark"/>. Outside <see cref="Disk"/>, it also reveals an
    /// emptied directory and an old copy. Null: in that directory.
    /// </summary>
    public MarkPlace? Mark { get; init; }

    /// <summary>The source of the journal's generations. A simulation replaces it.</summary>
    internal Func<ulong> NextRandom { get; init; } = () => (ulong)Random.Shared.NextInt64();

    public required ClusterId Cluster { get; init; }

    /// <summary>What a cluster has in common with each restore of its backups, which gets a new id. Null: nothing.</summary>
    public ClusterId? Family { get; init; }

    /// <summary>The id of this member.</summary>
    public required MemberId Self { get; init; }

    /// <summary>
    /// Name of this member. It is published once the member runs. Empty: the name in the membership
    /// stays.
    /// </summary>
    public string Name { get; init; } = "";

    /// <summary>
    /// Client addresses of this member, published together with the name. Default: the addresses in
    /// the membership stay.
    /// </summary>
    public ImmutableArray<string> ClientUrls { get; init; }

    /// <summary>Peer addresses of this member, published in the same way.</summary>
    public ImmutableArray<string> PeerUrls { get; init; }

    /// <summary>
    /// Where the members listen according to this machine's configuration. If this is set, the membership follows members
    /// that move (<see cref="Moves.MoveWatch"/>). Otherwise only an operator changes their addresses.
    /// </summary>
    public ImmutableDictionary<MemberId, string>? PeerAddresses { get; init; }

    /// <summary>
    /// The initial members of a new cluster, including this one. Must be the same on each. Used
    /// only if the directory is empty. Leave it empty for a member that joins a running cluster: it
    /// learns of the others from the leader.
    /// </summary>
    public ImmutableArray<QueenMember> InitialMembers { get; init; } = [];

    /// <summary>
    /// Where this member listens for other members. Null for a single-member cluster that will
    /// never grow; no port is opened.
    /// </summary>
    public IPEndPoint? PeerListen { get; init; }

    /// <summary>
    /// The address that members which do not know this one yet should answer to. Default: that of
    /// <see cref="PeerListen"/>.
    /// </summary>
    public string? PeerAdvertise { get; init; }

    /// <summary>TLS between members. Null: none.</summary>
    public IPeerTls? Tls { get; init; }

    /// <summary>
    /// Lets the leader answer reads without asking the others, as long as a quorum of members with
    /// this option supports it (<see cref="QueenLimits.VoterLease"/>). This needs monotonic clocks
    /// whose rates are right within one ninth. After the leader dies, its followers must wait for
    /// their promise to end. If off, every read asks a quorum, and no clock matters.
    /// </summary>
    public bool ReadsByLease { get; init; }

    /// <summary>
    /// The largest store that this member's memory allows, in bytes. It is published with the name,
    /// and the smallest of all members holds. Zero: no limit.
    /// </summary>
    public long Quota { get; init; }

    /// <summary>The keys that this process also keeps decoded. They count against the quota in both forms.</summary>
    public DecodedKeys? Decoded { get; init; }

    /// <summary>Learns of all that the store applies, also of the entries that are applied again at the start.</summary>
    public IChangeTap? Tap { get; init; }

    /// <summary>Finds the format level at which an unfinished upgrade holds this member. It returns null without one.</summary>
    public Func<StoreSnapshot, FormatLevel?> HeldLevel { get; init; } = static _ => null;

    /// <summary>If true, this member ends no session before <see cref="QueenServer.ApiOpened"/>, because no drone can call it.</summary>
    public bool AwaitsApi { get; init; }

    public QueenLimits Limits { get; init; } = new();

    /// <summary>Runs the background loops. A host passes its own supervisor, which logs and reports their failures.</summary>
    public LoopSupervisor Loops { get; init; } = new(TimeProvider.System);

    public JournalLimits JournalLimits { get; init; } = new();
    public RaftLimits RaftLimits { get; init; } = new();

    /// <summary>Receives log lines. Called from many threads. Must not block.</summary>
    public Action<QueenLogLevel, string> Log { get; init; } = (_, _) => { };

    /// <summary>
    /// Called once if the member cannot continue, for example after a disk failure or a violated
    /// invariant. It has already stopped. The process should exit.
    /// </summary>
    public Action<Exception> Failed { get; init; } = _ => { };

    /// <summary>
    /// Called once if this member was removed from the cluster, or left out by a recovery. It has
    /// stopped taking part. The process should exit.
    /// </summary>
    public Action<QueenDismissedException> Removed { get; init; } = _ => { };

    /// <summary>True for <c>hive etcd</c>, whose messages must advise etcd's commands and flags.</summary>
    public bool RunsAsEtcd { get; init; }

    public IFaultPoints Faults { get; init; } = FaultPoint.None;

    internal JournalIdentity Identity => new(Cluster, Self);

    internal string ShownName => Name.Length > 0 ? Name : $"member {Self}";

    internal string MarkPath => Mark?.Shown ?? "the file `mark` in it";

    /// <summary>The membership of a new cluster with <see cref="InitialMembers"/>.</summary>
    /// <exception cref="QueenStartException">They do not form a valid group.</exception>
    internal Raft.Membership Genesis()
    {
        var members = new List<Member>();
        foreach (QueenMember member in InitialMembers)
        {
            var attributes = new MemberAttributes(member.Name, member.PeerUrls, member.ClientUrls);
            members.Add(new Member(member.Id, member.IsLearner ? MemberKind.Learner : MemberKind.Voter, false, attributes.Encode()));
        }
        return Raft.Membership.TryCreate(members, out Raft.Membership membership) ? membership
            : throw new QueenStartException(
                "the list of initial members is invalid: an id is zero or used twice, there is no voter, or there are too many members");
    }

    /// <summary>
    /// Adapts the limits to a small disk: smaller segments and more frequent snapshots, so that the
    /// log uses only a part of it.
    /// </summary>
    internal QueenOptions FitToDisk()
    {
        long free = Disk.FreeBytes();
        int segment = (int)Math.Min(JournalLimits.SegmentBytes, Math.Max(1 << 20, free / 32));
        long snapshot = Math.Min(Limits.SnapshotBytes, Math.Max(1 << 20, free / 8));
        long entries = Math.Min(Limits.TrailingEntries, Math.Max(1_000, free / 4096));
        return this with
        {
            JournalLimits = JournalLimits with { SegmentBytes = segment },
            Limits = Limits with
            {
                SnapshotBytes = snapshot,
                TrailingEntries = entries,
                TrailingBytes = Math.Min(Limits.TrailingBytes, snapshot),
            },
        };
    }
}

/// <summary>A file in the root of a disk.</summary>
/// <param name="Shown">Its path, for messages.</param>
public sealed record MarkPlace(IDisk Disk, string Name, string Shown);

/// <summary>Severity of a log line.</summary>
public enum QueenLogLevel : byte { Information, Warning, Error }

/// <summary>A queen could not be started. The message explains why, for the operator.</summary>
/// <param name="message">The reason.</param>
/// <param name="isForNow">True if only disk space is missing, so that a later start may succeed.</param>
public sealed class QueenStartException(string message, bool isForNow = false) : Exception(message)
{
    public bool IsForNow => isForNow;
}
