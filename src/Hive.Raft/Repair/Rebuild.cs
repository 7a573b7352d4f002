using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>How far a member is that may have forgotten something.</summary>
/// <param name="Has">The last entry that it holds and knows to be committed.</param>
/// <param name="Needs">The last entry that it knows it must get.</param>
/// <param name="Silent">The members whose answer it needs if no leader can commit without it.</param>
/// <param name="IsMajorityLost">A majority has lost data, so it cannot rebuild itself from the known members.</param>
/// <param name="IsMember">False if the newest known membership does not contain it.</param>
public sealed record RebuildProgress(
    MemberMemory Memory, LogIndex Has, LogIndex Needs, ImmutableArray<MemberId> Silent, bool IsMajorityLost, bool IsMember)
{
    /// <summary>The members that it has heard of, also from others.</summary>
    public ImmutableArray<Member> Known { get; init; } = [];

    /// <summary>True if nothing but <see cref="RaftOptions.Remembered"/> shows that the cluster exists.</summary>
    public bool IsOnlyRemembered { get; init; }

    /// <summary>True if nothing shows that the cluster has ever had data.</summary>
    public bool SeemsNew { get; init; }

    /// <summary>True if it has lost data, and the last membership that it knows of has no other member.</summary>
    public bool WasAlone { get; init; }
}

/// <summary>
/// Keeps a member that may have forgotten something out of all quorums until it can do no harm.
/// </summary>
/// <remarks>
/// Meanwhile it follows the leader, but acknowledges only committed entries, confirms no reads and
/// does not vote. There are three ways back, with their reasons in docs/decisions/raft.md:
/// <list type="number">
/// <item>It proposes a marker entry, and the others commit that entry without it.</item>
/// <item>All members tell their term and the end of their log (<see cref="Recall"/>). It then votes
/// only for a log that reaches the most up-to-date end.</item>
/// <item>A majority of the initial voters has no history. The cluster is new.</item>
/// </list>
/// </remarks>
internal sealed class Rebuild(RaftCore core)
{
    /// <summary>
    /// Election time-outs between two questions. A member of an older level closes the connection when
    /// it is asked, and acknowledgements must get through in between.
    /// </summary>
    private const int PauseTimeouts = 4;

    /// <summary>Without a leader, this many questions are asked quickly after a member is first heard.</summary>
    private const int QuickQuestions = 12;

    private readonly Recall _recall = new(core);
    private EntryId? _marker;
    private LogIndex _leaderCommit;
    private (Term Term, long Tick)? _proposed;
    private (MemberId Leader, LogIndex Commit) _seen;
    private long _ticks;
    private int _quickQuestions = QuickQuestions;
    private long _nextQuestion = core.Options.Memory == MemberMemory.Blank ? 0 : core.Timer.TimeoutTicks;

    /// <summary>The end that its log must reach. Null until all members have answered.</summary>
    public EntryId? Floor { get; private set; }

    /// <summary>The members that it must reach, besides those of its own membership.</summary>
    public ImmutableArray<Member> Known => [.. _recall.Remembered.UnionBy(_recall.Newest.Members, member => member.Id)];

    public RebuildProgress Progress => new(
        core.Options.Memory, Held, Floor is { } floor && floor.Index > _leaderCommit ? floor.Index : _leaderCommit,
        Floor is null ? _recall.Silent : [], Floor is null && !_recall.IsPristine && _recall.IsMajorityLost,
        _recall.Newest is var newest && (newest.Members.IsEmpty || newest.Find(core.Self) is not null))
    {
        Known = Known,
        SeemsNew = core.Options.Memory == MemberMemory.Blank && _recall.IsPristine && _recall.Remembered.IsEmpty,
        IsOnlyRemembered = _recall.IsPristine && !_recall.Remembered.IsEmpty,
        WasAlone = core.Options.Memory == MemberMemory.Lost && _recall.Remembered is [var only] && only.Id == core.Self,
    };

    private LogIndex Held => core.Log.Commit < core.Log.Persisted ? core.Log.Commit : core.Log.Persisted;

    public void Tick()
    {
        _ticks++;
        if (Floor is null)
        {
            ProposeMarker();
            AskWhenStalled();
        }
        Decide();
    }

    /// <summary>Called for every message, before its term is compared.</summary>
    public void Hear(RaftMessage message)
    {
        if (_recall.Hear(message) && core.Leader.IsNone)
        {
            (_quickQuestions, _nextQuestion) = (QuickQuestions, Math.Min(_nextQuestion, _ticks + core.Options.HeartbeatTicks));
        }
        if (message is RecallResponse) Decide();
    }

    /// <summary>Called after the entries of a request were merged into the log.</summary>
    public void Appended(AppendRequest request)
    {
        if (_marker is { } old && !core.Log.Matches(old.Index, old.Term)) _marker = null;
        foreach (Entry entry in request.Entries)
        {
            bool isMarker = entry.Kind == EntryKind.Normal && entry.Payload.Span.SequenceEqual(core.Options.Marker.Span);
            if (isMarker) _marker ??= new EntryId(entry.Index, entry.Term);
        }
    }

    public void LeaderCommitted(LogIndex commit)
    {
        if (commit > _leaderCommit) _leaderCommit = commit;
    }

    /// <summary>
    /// True if this member may acknowledge uncommitted entries of this leader, because the two are
    /// the only voters. No other leader can then have been elected without this one.
    /// </summary>
    public bool IsOnlyPartnerOf(MemberId leader) =>
        core.Log.Commit > LogIndex.Zero && core.Log.Memberships.AllSince(core.Log.Commit,
            membership => membership.IsVoter(leader) && membership.Members.All(m => !m.Votes || m.Id == leader || m.Id == core.Self));

    /// <summary>Ends the rebuild if one of the ways back is complete.</summary>
    public void Decide()
    {
        if (HoldsCommittedMarker() || MayFound())
        {
            core.EndRebuild();
            return;
        }
        if (Floor is null && HasAllAnswers() && !_recall.IsMajorityLost) TakeFloor();
        bool isDurable = core.DurableHardState == new HardState(core.Term, core.Vote);
        if (Floor is not { } floor || !isDurable || core.Log.TermAt(core.Log.Persisted) is not { } term) return;
        if (!floor.IsBeyond(new EntryId(core.Log.Persisted, term))) core.EndRebuild();
    }

    private bool HoldsCommittedMarker() =>
        _marker is { } marker && core.Log.Matches(marker.Index, marker.Term)
        && (marker.Index <= Held || core.Is(RaftMutant.RebuiltBeforeCommit));

    private bool MayFound() =>
        core.Options.Memory == MemberMemory.Blank && core.Term == Term.Zero && Floor is null && _recall.IsPristine && _recall.HasFounders
        && (HasAllAnswers() || (HasWaited && _recall.HasNewFounders && _recall.Remembered.IsEmpty));

    /// <summary>A member that knows no other one waits first, because members that joined later may be about to connect.</summary>
    private bool HasAllAnswers()
    {
        if (_recall.Newest.Members.IsEmpty) return false;
        if (_recall.IsAlone) return HasWaited;
        return _recall.Silent.Length <= (core.Is(RaftMutant.RecallSparesOneMember) ? 1 : 0);
    }

    private bool HasWaited => _ticks >= core.Options.FoundingWaitTicks;

    private void TakeFloor()
    {
        Term term = _recall.HighestTerm;
        Floor = core.Is(RaftMutant.RecallForgetsFloor) ? default : _recall.Floor;
        if (term > core.Term) core.BecomeFollower(term, MemberId.None);
        // It may have voted in this term before, so it gives the vote to no other member.
        if (core.Vote.IsNone && core.Term > Term.Zero) core.VoteFor(core.Self);
    }

    /// <summary>Repeats the proposal until it is in the log, because it can be lost or be covered by a snapshot.</summary>
    private void ProposeMarker()
    {
        if (core.Leader.IsNone || (_marker is { } marker && core.Log.Matches(marker.Index, marker.Term))) return;
        if (_proposed is var (term, tick) && term == core.Term && _ticks - tick < core.Timer.TimeoutTicks) return;
        _proposed = (core.Term, _ticks);
        core.Role.Propose(core.Options.Marker, tag: 0);
    }

    private void AskWhenStalled()
    {
        bool isQuick = core.Leader.IsNone && _quickQuestions > 0;
        long pause = isQuick ? core.Options.HeartbeatTicks : PauseTimeouts * core.Timer.TimeoutTicks;
        if (_seen != (core.Leader, core.Log.Commit))
        {
            _seen = (core.Leader, core.Log.Commit);
            _nextQuestion = _ticks + pause;
        }
        if (_ticks < _nextQuestion) return;
        _nextQuestion = _ticks + pause;
        if (isQuick) _quickQuestions--;
        _recall.Ask();
    }
}
