using System.Collections.Immutable;
using Hive.Raft;

namespace Hive.Queen.Peers;

/// <summary>
/// The addresses from which members have moved away. A machine there may have the folder from before the
/// move, and would vote for a log that lacks what the member has acknowledged since. Pure.
/// </summary>
internal sealed class FormerMachines(ImmutableArray<Member> members)
{
    public bool Contains(MemberId id, string address) => address.Length > 0
        && members.Where(member => member.Id == id)
            .Any(member => PeerWhereabouts.AreSame(MemberAttributes.Decode(member.Attributes).FormerPeer, address));

    /// <summary>True if a message vouches for a log, and must not count until a leader has taken the sender's address again.</summary>
    public bool Distrusts(RaftMessage message, string senderAddress, string ownAddress)
    {
        if (message is not (PreVoteResponse or VoteResponse or RecallResponse) || !Contains(message.From, senderAddress)) return false;
        // Of two voters, each has all committed entries. Members that have moved back together could not elect any leader.
        return members.Count(member => member.Votes) > 2 && !Contains(message.To, ownAddress);
    }
}
