using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>
/// The answers of other members to a member that may have forgotten something, and what follows from
/// them. Every answer was given after this member's start. So the answers of all members together
/// contain each term in which it voted and each entry that was committed with its acknowledgement.
/// </summary>
internal sealed class Recall(RaftCore core)
{
    private readonly SortedDictionary<MemberId, RecallResponse> _answers = [];
    private readonly SortedSet<MemberId> _heard = [];
    private readonly SortedSet<MemberId> _undecided = [];
    private bool _sawHistory;

    /// <summary>The membership of the most up-to-date log, with the voters whose removal may not be committed.</summary>
    public Membership Newest => All.Aggregate((best, next) => next.LogEnd.IsBeyond(best.LogEnd) ? next : best).Membership;

    /// <summary>
    /// The members that this machine remembers, while no answer is as new as that memory. Without
    /// them, it would trust the initial members, or removed ones that have not learnt of their removal.
    /// </summary>
    public ImmutableArray<Member> Remembered =>
        core.Options.Remembered is { } known && All.All(answer => known.At.IsBeyond(answer.LogEnd))
        && !core.Is(RaftMutant.RecallIgnoresRoster) ? known.Membership.Members : [];

    /// <summary>
    /// The members whose answer is missing. Learners count, because one may have become a voter.
    /// A leader counts also if it is being removed.
    /// </summary>
    public ImmutableArray<MemberId> Silent => [.. Needed.Where(id => !HasAnswered(id))];

    /// <summary>True if no other member is known.</summary>
    public bool IsAlone => !Needed.Any() && _heard.Count == 0;

    /// <summary>True if the members that lost data could have committed an entry without any other member.</summary>
    public bool IsMajorityLost => Newest.Quorum is var quorum && (IsLost(quorum.Incoming) || IsLost(quorum.Outgoing));

    /// <summary>True if no member that was heard has ever taken part in an election.</summary>
    public bool IsPristine => !_sawHistory && All.All(answer => answer is { MemberTerm.Value: 0, Memory: not MemberMemory.Lost });

    /// <summary>True if a majority of the initial voters has answered.</summary>
    public bool HasFounders => core.Membership.Members.Length > 0
        && core.Membership.Quorum.Tally(id => id == core.Self || _answers.ContainsKey(id)) == VoteOutcome.Won;

    /// <summary>
    /// True if such a majority had not founded the cluster before this member's start. A member that
    /// founded it earlier may have done so with this one, which then went on with the silent members.
    /// </summary>
    public bool HasNewFounders =>
        core.Membership.Quorum.Tally(id => id == core.Self || (_answers.ContainsKey(id) && _undecided.Contains(id))) == VoteOutcome.Won;

    public Term HighestTerm => All.Max(answer => answer.MemberTerm);

    /// <summary>
    /// The most up-to-date end that a voter or a leader has acknowledged. A voter that is leaving
    /// counts too, because it may have the only other copy of a committed entry.
    /// </summary>
    public EntryId Floor
    {
        get
        {
            Membership newest = Newest;
            return All.Where(answer => newest.IsVoter(answer.From) || answer.MayLead || answer.Leader == answer.From)
                .Aggregate(default(EntryId), (floor, answer) => answer.Promised.IsBeyond(floor) ? answer.Promised : floor);
        }
    }

    /// <summary>This member's answer to another one.</summary>
    public static RecallResponse Describe(RaftCore core, MemberId to, ulong incarnation)
    {
        var end = new EntryId(core.Log.LastIndex, core.Log.LastTerm);
        EntryId promised = core.IsIncomplete && core.Repair!.Promised.IsBeyond(end) ? core.Repair.Promised : end;
        if (core.Rebuild?.Floor is { } floor && floor.IsBeyond(promised)) promised = floor;
        MemberMemory memory = core.IsOutOfQuorums ? core.Options.Memory : MemberMemory.Intact;
        Membership members = core.Log.Memberships.CurrentWithFormerVoters(core.Log.Commit);
        return new RecallResponse(core.Self, to, incarnation, memory, core.Term, core.Leader, end, promised, members)
        {
            MayLead = core.Log.Memberships.IsVoterSince(core.Log.Commit, core.Self),
        };
    }

    /// <summary>Returns true for the first message of a member.</summary>
    public bool Hear(RaftMessage message)
    {
        // The first pre-vote of a new cluster asks for term 1, and shows no history.
        _sawHistory |= message.Term.Value > (message is PreVoteRequest ? 1UL : 0UL);
        if (message is RecallResponse answer && answer.Incarnation == QuestionFor(answer.From)) _answers[answer.From] = answer;
        bool isBlank = _answers.GetValueOrDefault(message.From)?.Memory == MemberMemory.Blank;
        if (isBlank || message is RecallRequest) _undecided.Add(message.From);
        return _heard.Add(message.From);
    }

    /// <summary>Asks all known members, also those that have answered, because their leader may have changed.</summary>
    public void Ask()
    {
        foreach (MemberId member in Needed.Union(_heard))
        {
            core.Outbox.Send(new RecallRequest(core.Self, member, QuestionFor(member)) { Destination = core.Router.AddressOf(member) });
        }
    }

    /// <summary>The number that an answer repeats. It depends on the address, so an answer from a former address does not count.</summary>
    private ulong QuestionFor(MemberId member) => core.Options.Incarnation ^ AddressDigest.Of(core.Router.AddressOf(member));

    /// <summary>A voter that the others are moving counts as silent, because its old machine may have acknowledged more.</summary>
    private bool HasAnswered(MemberId member)
    {
        if (_answers.GetValueOrDefault(member)?.Incarnation != QuestionFor(member)) return false;
        Membership newest = Newest;
        bool isMoving = newest.Find(member) is { } known && core.Moves.IsMoving(known);
        return !isMoving || core.Moves.QuorumOfStaying(newest) is null;
    }

    private IEnumerable<RecallResponse> All => _answers.Values.Prepend(Describe(core, core.Self, core.Options.Incarnation));

    private IEnumerable<MemberId> Needed =>
        Newest.Members.Concat(Remembered).Select(member => member.Id).Union(All.Select(answer => answer.Leader))
            // A member that writes to one without any known peers shows that the known membership is outdated.
            .Union(_answers.Count == 0 ? _heard : [])
            .Where(id => !id.IsNone && id != core.Self).Order();

    private bool IsLost(MajorityQuorum half) =>
        !half.Voters.IsEmpty
        && All.Count(answer => answer.Memory is MemberMemory.Lost or MemberMemory.Blank && half.Voters.Contains(answer.From)) >= half.Size;
}
