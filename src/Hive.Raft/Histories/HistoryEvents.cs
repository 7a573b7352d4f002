using Hive.Histories;

namespace Hive.Raft;

/// <summary>The cluster has gone on without this member. The member takes no further part.</summary>
/// <param name="LaterEpoch">The epoch that has left it out. Null if it was removed in its own epoch.</param>
/// <param name="HasOwnWrites">It has committed entries that the cluster is known to lack.</param>
public sealed record Dismissal(ClusterEpoch? LaterEpoch, bool HasOwnWrites);

/// <summary>A peer whose requests this member refuses because of its history.</summary>
/// <param name="Member">The peer as a membership describes it. Null if it has not told its history.</param>
/// <param name="Origin">Where the peer says that it listens.</param>
/// <param name="IsOfEarlierEpoch">A recovery or a restore has left it out.</param>
/// <param name="PartedAt">The time of the last entry that both have. Zero if that is unknown.</param>
public sealed record RefusedPeer(
    MemberId Id, Member? Member, string? Origin, PeerStanding Standing, bool IsOfEarlierEpoch, WallTime PartedAt);
