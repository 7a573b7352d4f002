namespace Hive.Raft;

/// <summary>Chooses the address of each message, so that only the log decides which machines vote.</summary>
/// <remarks>
/// A request goes only to the address that the membership has for its receiver, so no other machine
/// can vote or acknowledge. A vote goes only to the address that the candidate's own log has for the
/// candidate, so a copy at another address gets none. Neither rule trusts what a machine says about
/// its address, so both hold behind NAT.
/// </remarks>
internal sealed class Router(RaftCore core)
{
    /// <summary>Used only by <see cref="RaftMutant.FirstCallerIsMember"/>.</summary>
    private readonly SortedDictionary<MemberId, string> _firstCallers = [];

    // These two describe the message that is being answered.
    private string? _returnAddress;
    private string? _origin;

    private string? _leaderOrigin;

    /// <summary>True while the leader may have moved in a part of the log that this member lacks.</summary>
    public bool DoubtsLeaderAddress => IsElsewhere(core.Leader, _leaderOrigin) && !HasCommittedInTerm;

    /// <inheritdoc cref="RaftNode.LeaderAnswersAt"/>
    public string? ConfirmedOrigin { get; set; }

    private bool HasCommittedInTerm => core.Log.TermAt(core.Log.Commit) == core.Term;

    /// <summary>Called for every message, before it is handled.</summary>
    /// <param name="origin">Where the sender says that it listens.</param>
    public void Hear(RaftMessage message, string? origin)
    {
        _returnAddress = message.ReturnAddress;
        _origin = origin;
        bool isOfLeader = message is AppendRequest or Heartbeat or InstallSnapshot;
        if (isOfLeader && message.Term >= core.Term) _leaderOrigin = origin;
        if (origin is not null && core.Is(RaftMutant.FirstCallerIsMember)) _firstCallers.TryAdd(message.From, origin);
    }

    /// <summary>Adds the message to a queue, once for each address that gets it.</summary>
    public void Route(RaftMessage message, List<RaftMessage> queue)
    {
        queue.Add(message.Destination is null ? Addressed(message) : message);
        if (NeedsSecondCopy(message)) queue.Add(message with { Destination = _origin });
    }

    /// <summary>The address at which a member is called. A member that lost data also uses what others remember.</summary>
    public string? AddressOf(MemberId id)
    {
        if (core.IsWhole) return core.Addresses.AddressOf(id);
        if (core.Addresses.Relocation?.GetValueOrDefault(id) is { } relocated) return relocated;
        Member? known = core.Reach.FirstOrDefault(member => member.Id == id);
        return known is null ? null : core.Options.Addresses.Read(known).Address;
    }

    private RaftMessage Addressed(RaftMessage message)
    {
        if (_firstCallers.TryGetValue(message.To, out string? first)) return message with { Destination = first };
        AddressBook book = core.Addresses;
        switch (message)
        {
            case PreVoteRequest or VoteRequest:
                string? own = book.PlaceOf(message.To).ReadsReturnAddress ? book.AddressOf(core.Self) : null;
                return message with { Destination = AddressOf(message.To), ReturnAddress = own };
            case PreVoteResponse or VoteResponse:
                return message with { Destination = _returnAddress ?? AddressOf(message.To) };
            case ProposeRequest or ReadIndexRequest or TransferRequest when ConfirmedOrigin is { } origin && origin == _leaderOrigin:
                return message with { Destination = origin };
            default:
                return book.Relocation is null ? message : message with { Destination = AddressOf(message.To) };
        }
    }

    /// <summary>
    /// A member that may not know the leader's address also answers to the address that the leader
    /// names. That is safe, because only the one leader of a term counts the answers of that term.
    /// </summary>
    private bool NeedsSecondCopy(RaftMessage message)
    {
        if (message is not (AppendResponse or HeartbeatResponse) || !IsElsewhere(message.To, _origin)) return false;
        // A leader that has moved itself needs the answers to commit that, and then steps down.
        if (core.Addresses.IsSuspended(message.To)) return true;
        // A leader can change its own address without a learner, and one of an older version does so at any time.
        bool mayMissMove = !core.Membership.IsVoter(core.Self) || !core.Addresses.PlaceOf(message.To).ReadsReturnAddress;
        return mayMissMove || !HasCommittedInTerm;
    }

    private bool IsElsewhere(MemberId member, string? origin) => origin is not null && origin != AddressOf(member);
}
