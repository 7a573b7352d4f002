using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// The format level of the present membership. No command above it is proposed, and the leader
/// appends none, so every member can apply every entry.
/// </summary>
internal sealed class ClusterLevel(RaftNode raft, QueenMutant mutant = QueenMutant.None)
{
    private Raft.Membership? _membership;

    public FormatLevel Level
    {
        get
        {
            if (ReferenceEquals(_membership, raft.Membership)) return field;
            _membership = raft.Membership;
            return field = MemberAttributes.LevelOf(_membership);
        }
    }

    /// <summary>Whether every member can apply the payload of an entry.</summary>
    public bool Allows(ReadOnlyMemory<byte> payload)
    {
        if (Level >= FormatTable.NewestInCommands) return true;
        if (!ProposalHeader.TryRead(payload, out _, out ReadOnlyMemory<byte> command)) return false;
        // Sessions must end also while the level has fallen. A member that cannot read this cannot have read the session either.
        if (CommandCodec.EndsClientSession(command.Span)) return true;
        if (mutant == QueenMutant.OnlyBatchesHaveLevels) return !CommandCodec.IsBatch(command.Span);
        return CommandCodec.LevelOf(command) <= Level;
    }
}
