using System.Collections.Immutable;
using System.Globalization;
using Hive.Queen.Shell;
using Hive.Raft;

namespace Hive.Queen;

/// <summary>What an operator reads about members with different histories.</summary>
internal static class HistoryText
{
    private const string ForceCluster = "start `hive etcd` once with --force-new-cluster";

    public static string Dismissed(Dismissal dismissal, QueenOptions options)
    {
        string name = options.ShownName;
        if (dismissal is { LaterEpoch: null, HasOwnWrites: false })
        {
            return $"{name} was removed from the cluster; its data folder can be deleted";
        }
        string cause = dismissal.LaterEpoch is { } epoch
            ? $"the recovery or restore of {Show(epoch.Began)} has left {name} out"
            : $"{name} was removed by queens that went back in time";
        return $"{cause}. It stops, and keeps its data, which may have writes that the cluster lacks. {Rejoin(options)}. "
            + "To continue the cluster from this data instead, stop the other queens, and "
            + (options.RunsAsEtcd ? $"{ForceCluster} here" : $"run {ShellCommand.Cite($"hive recover --name {name}")} here");
    }

    public static string Describe(RefusedPeer peer, ImmutableArray<QueenMember> members, QueenOptions options)
    {
        string name = NameOf(peer, members);
        if (peer.IsOfEarlierEpoch)
        {
            return $"{name} has called, although a recovery or restore has left it out. It gets no vote, and keeps its data. "
                + $"Stop it if it still runs. {Rejoin(options)}";
        }
        if (peer.Standing == PeerStanding.Untold)
        {
            return $"{name} keeps calling, but is no member. It may be a queen that was removed, or that a recovery has left out. Stop it";
        }
        if (peer.Standing == PeerStanding.Outdated)
        {
            return $"{name} keeps calling with an earlier list of queens. It was removed, or its machine went back in time. Stop it";
        }
        string recover = options.RunsAsEtcd ? ForceCluster : "run `hive recover`";
        return $"acknowledged writes may be lost: {name} and this queen have different histories{Since(peer.PartedAt)}, because a machine "
            + $"went back in time. Stop all queens, and {recover} on one whose machine was not restored";
    }

    /// <summary>Says which writes a member keeps after the cluster has replaced its history.</summary>
    /// <param name="applied">The time of its last applied entry. After a restart, its log goes further.</param>
    public static string KeptWrites(StateDivergedException difference, WallTime applied)
    {
        var last = new WallTime(Math.Max(applied.Ticks, difference.LastEntryAt.Ticks));
        return difference.PartedAt == default
            ? $"Its last write was at {Show(last)}"
            : $"The cluster lacks its writes from {Show(difference.PartedAt)} to {Show(last)}";
    }

    private static string Rejoin(QueenOptions options) => options.RunsAsEtcd
        ? "To use the machine again, move its data folder elsewhere, run `etcdctl member add`, and start it with the printed variables"
        : "To use the machine again, move the queen's folder elsewhere, and run `hive member add` there";

    private static string Since(WallTime parted) => parted == default ? "" : $" since {Show(parted)}";

    private static string Show(WallTime time) => time.ToDateTime().ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);

    private static string NameOf(RefusedPeer peer, ImmutableArray<QueenMember> members)
    {
        string? name = peer.Member is { } told
            ? MemberAttributes.Decode(told.Attributes).Name
            : members.FirstOrDefault(member => member.Id == peer.Id)?.Name;
        if (string.IsNullOrEmpty(name)) name = $"member {peer.Id}";
        return peer.Origin is null ? name : $"{name} at {peer.Origin}";
    }
}
