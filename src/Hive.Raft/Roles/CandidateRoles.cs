namespace Hive.Raft;

/// <summary>
/// Shared by both kinds of candidate: counting votes, and stepping back when a leader appears.
/// </summary>
internal abstract class BallotRole(RaftCore core) : Role(core)
{
    private readonly SortedDictionary<MemberId, bool> _answers = [];

    /// <summary>The election of this term in which this member is a candidate. Null if there is none.</summary>
    public abstract CandidateRole? Candidacy { get; }

    /// <summary>Any message from a leader of this term ends the election (thesis §3.4).</summary>
    public override void OnAppend(AppendRequest request) => Yield(request.From).OnAppend(request);

    public override void OnHeartbeat(Heartbeat heartbeat) => Yield(heartbeat.From).OnHeartbeat(heartbeat);

    public override void OnSnapshot(InstallSnapshot install) => Yield(install.From).OnSnapshot(install);

    public override void Tick()
    {
        Core.Timer.Tick();
        if (!Core.Timer.Expired) return;
        if (Core.Promotable) Core.Campaign(transfer: false);
        else Core.BecomeFollower(Core.Term, MemberId.None);
    }

    /// <summary>Counts an answer. A second answer of the same member changes nothing.</summary>
    protected VoteOutcome Record(MemberId voter, bool granted)
    {
        _answers.TryAdd(voter, granted);
        bool? AnswerOf(MemberId id) => _answers.TryGetValue(id, out bool answer) ? answer : null;
        var quorum = Core.Quorum;
        return Core.Is(RaftMutant.JointNeedsOneHalfOnly) ? quorum.Incoming.Tally(AnswerOf) : quorum.Tally(AnswerOf);
    }

    protected bool HasAnswered(MemberId voter) => _answers.ContainsKey(voter);

    /// <summary>All voters except this member.</summary>
    protected IEnumerable<MemberId> OtherVoters()
    {
        foreach (var member in Core.Membership.Members)
            if (member.Votes && member.Id != Core.Self) yield return member.Id;
    }

    private Role Yield(MemberId leader)
    {
        Core.BecomeFollower(Core.Term, leader);
        return Core.Role;
    }
}

/// <summary>
/// Asks other members whether they would elect this one, without raising the term (thesis §9.6).
/// </summary>
/// <param name="candidacy">The election that timed out. Its votes still count, because a voter's
/// disk may be slower than any time-out.</param>
internal sealed class PreCandidateRole(RaftCore core, CandidateRole? candidacy) : BallotRole(core)
{
    private int _sinceAsked;
    private bool _hasYielded;
    private int _pauseTicks;

    public override CandidateRole? Candidacy => candidacy;

    public override RaftRole Kind => RaftRole.PreCandidate;

    public void Ask()
    {
        AskWhoIsSilent();
        Count(Core.Self, granted: true);
    }

    /// <summary>
    /// A voter that still protects the leader does not answer, but may miss that leader a moment
    /// later. So the question is repeated once per heartbeat period, not only after another
    /// election time-out.
    /// </summary>
    public override void Tick()
    {
        if (_pauseTicks > 0) _pauseTicks--;
        else base.Tick();
        if (Core.Role != this || _hasYielded || ++_sinceAsked < Core.Options.HeartbeatTicks) return;
        AskWhoIsSilent();
    }

    /// <summary>
    /// Waits two time-outs for a rival with a lower id, because a split vote costs each of them a write.
    /// It does so once per term and rival, because the rival may be unable to hear the answers.
    /// </summary>
    public void YieldTo(PreVoteRequest rival)
    {
        bool isNew = rival.Term > Core.Term && rival.Term > Core.YieldedTerms.GetValueOrDefault(rival.From);
        if (!isNew || rival.From.Value > Core.Self.Value || Core.Is(RaftMutant.ElectionIgnoresDisks)) return;
        Core.YieldedTerms[rival.From] = rival.Term;
        Core.Timer.Reset();
        (_hasYielded, _pauseTicks) = (true, Core.Timer.TimeoutTicks);
    }

    public override void OnVoteResponse(VoteResponse response) => candidacy?.OnVoteResponse(response);

    public override void OnPreVoteResponse(PreVoteResponse response)
    {
        if (_hasYielded || (response.Granted && response.Term != Core.Term.Next)) return;
        Count(response.From, response.Granted);
    }

    private void AskWhoIsSilent()
    {
        _sinceAsked = 0;
        foreach (var voter in OtherVoters())
            if (!HasAnswered(voter))
            {
                Core.Outbox.Send(new PreVoteRequest(Core.Self, voter, Core.Term.Next, Core.Log.LastIndex, Core.Log.LastTerm));
            }
    }

    private void Count(MemberId voter, bool granted)
    {
        switch (Record(voter, granted))
        {
            case VoteOutcome.Won:
                Core.Stand(transfer: false);
                break;
            case VoteOutcome.Lost:
                Core.BecomeFollower(Core.Term, MemberId.None);
                break;
        }
    }
}

/// <summary>
/// A candidate in a new term. Its own vote counts only after it is durable, like any other vote.
/// </summary>
internal sealed class CandidateRole(RaftCore core) : BallotRole(core)
{
    public override RaftRole Kind => RaftRole.Candidate;

    public override CandidateRole Candidacy => this;

    /// <summary>Ticks since the requests for votes were sent.</summary>
    public int WaitedTicks { get; set; }

    public void Ask(bool transfer)
    {
        foreach (var voter in OtherVoters())
            Core.Outbox.Send(new VoteRequest(Core.Self, voter, Core.Term, Core.Log.LastIndex, Core.Log.LastTerm, transfer));
    }

    public override void OnVoteResponse(VoteResponse response) => Count(response.From, response.Granted);

    public override void OnPersisted()
    {
        if (Core.DurableHardState == new HardState(Core.Term, Core.Self)) Count(Core.Self, granted: true);
    }

    private void Count(MemberId voter, bool granted)
    {
        switch (Record(voter, granted))
        {
            case VoteOutcome.Won when Core.DurableHardState == new HardState(Core.Term, Core.Self):
                Core.BecomeLeader(WaitedTicks);
                break;
            case VoteOutcome.Lost:
                Core.BecomeFollower(Core.Term, MemberId.None);
                break;
        }
    }
}
