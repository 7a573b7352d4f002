using System.Collections.Immutable;

namespace Hive.Raft;

/// <summary>State and transitions that all roles share: term, vote, log, timer and outbox.</summary>
internal sealed class RaftCore
{
    /// <summary>The longest wait for the disks of other voters, in election time-outs.</summary>
    private const int MostTimeoutsForVoters = 32;

    private int _ticksForVoters;
    private AddressBook _addresses;

    public RaftCore(RaftOptions options, HardState hardState, ILogView log, IElectionJitter jitter)
    {
        Options = options;
        Term = hardState.Term;
        Vote = hardState.Vote;
        DurableHardState = hardState;
        Log = new RaftLog(log, options.Limits);
        Moves = new MoveRules(options.Addresses);
        _addresses = new AddressBook(this, relocation: null);
        Router = new Router(this);
        Outbox = new Outbox(Router);
        Timer = new ElectionTimer(jitter, options.ElectionTimeoutTicks);
        Clock.Anchor(Log.LastStamp);
        Promise = new VoterLease(options);
        PreVoteTurns = new PreVoteTurns(this);
        Histories = new PeerGate(this);
        Role = new FollowerRole(this);
        // A snapshot can become durable before the term of the leader that sent it. After a crash in between, the log is ahead
        // of the stored term. This member has not voted in that newer term.
        if (Term < Log.LastTerm) (Term, Vote) = (Log.LastTerm, MemberId.None);
        if (options.PromisedEnd.Index > LogIndex.Zero) Repair = new LogRepair(this, options.PromisedEnd);
        if (options.Memory != MemberMemory.Intact) Rebuild = new Rebuild(this);
    }

    public RaftOptions Options { get; }
    public RaftLog Log { get; }
    public ElectionTimer Timer { get; }
    public LogClock Clock { get; } = new();
    public VoterLease Promise { get; }
    public PreVoteTurns PreVoteTurns { get; }
    public PeerGate Histories { get; }
    public MoveRules Moves { get; }
    public Router Router { get; }
    public Outbox Outbox { get; }
    public InflightWrites Writes { get; } = new();

    public MemberId Self => Options.Self;

    /// <summary>True if this known bug is switched on (tests only).</summary>
    public bool Is(RaftMutant mutant) => Options.Mutant == mutant;

    /// <summary>Number of reads that this member answered as a leader under its lease.</summary>
    public long LeaseReads { get; set; }

    public Term Term { get; private set; }
    public MemberId Vote { get; private set; }
    public MemberId Leader { get; private set; }
    public Role Role { get; private set; }

    /// <summary>The address to which the vote went. Null after a restart.</summary>
    public string? VoteAddress { get; private set; }

    /// <summary>Term and vote as they are stored on disk.</summary>
    public HardState DurableHardState { get; set; }

    /// <summary>The membership in force: that of the newest membership entry in the log, committed or not.</summary>
    public Membership Membership => Log.Memberships.Current;

    /// <summary>The addresses of <see cref="Membership"/>. Each change of the membership ends a relocation.</summary>
    public AddressBook Addresses
    {
        get
        {
            if (!ReferenceEquals(_addresses.Membership, Membership)) _addresses = new AddressBook(this, relocation: null);
            return _addresses;
        }
    }

    /// <inheritdoc cref="AddressBook.Quorum"/>
    public JointQuorum Quorum => Addresses.Quorum;

    /// <inheritdoc cref="RaftNode.IsWhole"/>
    public bool IsWhole => Rebuild is null && !IsIncomplete;

    /// <inheritdoc cref="RaftNode.Reach"/>
    public ImmutableArray<Member> Reach
    {
        get
        {
            ImmutableArray<Member> own = IsIncomplete ? Repair!.Known : Membership.Members;
            return Rebuild is { } rebuild ? [.. rebuild.Known.UnionBy(own, member => member.Id).OrderBy(member => member.Id)] : own;
        }
    }

    /// <summary>Repairs a log with missing entries. Null if no entry was missing at start.</summary>
    public LogRepair? Repair { get; }

    /// <summary>
    /// True while entries are missing in the log or at its end, and the original end is known.
    /// </summary>
    public bool IsIncomplete => Repair is { IsOpen: true };

    /// <summary>Null unless this member may have forgotten something and has not yet got it back.</summary>
    public Rebuild? Rebuild { get; private set; }

    /// <summary>True while this member must not vote, acknowledge uncommitted entries or confirm reads.</summary>
    public bool IsOutOfQuorums => Rebuild is { Floor: null };

    /// <summary>
    /// True if this member may start an election. It must be a voter, or a member whose removal is
    /// not yet known to be committed. The second kind may hold the only log that the others can
    /// follow. It must then lead until its removal is committed, without counting itself (thesis
    /// §4.2.2).
    /// </summary>
    public bool Promotable => Log.Memberships.IsVoterSince(Log.Commit, Self) && !Log.IsInstalling && IsWhole && !Addresses.IsSuspended(Self)
        && Histories.Dismissal is null;

    /// <summary>
    /// True while the leader is believed to be alive. Voters then refuse to depose it (thesis
    /// §4.2.3).
    /// </summary>
    public bool ProtectsLeader => Options.CheckQuorum && Timer.WithinMinimum && !Leader.IsNone;

    /// <summary>
    /// True while an election waits for this member's disk. The election timer stands still
    /// meanwhile, because a further term would only add writes.
    /// </summary>
    public bool IsStoringVote =>
        Leader.IsNone && !Vote.IsNone && DurableHardState != new HardState(Term, Vote)
        && !Is(RaftMutant.ElectionIgnoresDisks);

    /// <summary>
    /// True while this member's vote may still elect a leader: until it is stored, while the others may
    /// store theirs, and for one more time-out if it must travel.
    /// The member answers no pre-vote meanwhile.
    /// </summary>
    public bool ProtectsVote
    {
        get
        {
            bool isOnItsWay = Role is FollowerRole { HasVoted: true } && Leader.IsNone && Timer.WithinMinimum;
            return IsStoringVote || _ticksForVoters > 0 || (isOnItsWay && Options.CheckQuorum && !Is(RaftMutant.ElectionIgnoresDisks));
        }
    }

    /// <summary>For each rival, the last term for which this member let it go first.</summary>
    public SortedDictionary<MemberId, Term> YieldedTerms { get; } = [];

    /// <summary>
    /// True while this member must neither start an election nor vote for another candidate
    /// (<see cref="VoterLease"/>). Does not apply to the only voter: a leader beside it has no vote
    /// and therefore no lease.
    /// </summary>
    public bool KeepsPromise => Promise.Holds(Clock.Monotonic) && !VotesAlone && !(Is(RaftMutant.PromiseEndsWithTerm) && Leader.IsNone);

    /// <summary>
    /// This member is the only voter. A damaged log cannot say so: the membership that is left may be the founding one, from before the others joined. A log that is whole can,
    /// because its only voter must acknowledge the entry that gives it company.
    /// </summary>
    private bool VotesAlone => !IsIncomplete && Rebuild is null && Membership.IsSoleVoter(Self);

    /// <summary>True if the promise currently prevents this member from starting an election.</summary>
    public bool StandsByLeader => KeepsPromise && !Is(RaftMutant.StandsDespitePromise);

    public void Observe(ClockReading now)
    {
        Clock.Observe(now);
        Promise.Observe(Clock.Monotonic);
    }

    public void Tick()
    {
        TickRole();
        PreVoteTurns.Tick();
        Histories.Tick();
        Repair?.Tick();
        Rebuild?.Tick();
        Log.EvictOld(Clock.Now.Log);
    }

    /// <inheritdoc cref="RaftNode.Relocate"/>
    public void Relocate(IReadOnlyDictionary<MemberId, string>? addresses)
    {
        // Answers must be counted by the quorum of the addresses at which they were requested.
        if (Role is CandidateRole or LeaderRole || Addresses.HasRelocation(addresses)) return;
        if (Role is PreCandidateRole) BecomeFollower(Term, MemberId.None);
        _addresses = new AddressBook(this, addresses);
    }

    /// <summary>
    /// The other voters get twice the time that this member needed to store its vote. Otherwise the
    /// three quickest of five members could begin one term after another.
    /// </summary>
    private void TickRole()
    {
        if (Role is BallotRole { Candidacy: { } candidacy } && !IsStoringVote) candidacy.WaitedTicks++;
        if (!Leader.IsNone) _ticksForVoters = 0;
        if (IsStoringVote) _ticksForVoters = Math.Min(_ticksForVoters + 2, MostTimeoutsForVoters * Options.ElectionTimeoutTicks);
        else if (_ticksForVoters > 0) _ticksForVoters--;
        else Role.Tick();
    }

    /// <summary>Makes this a full member again. The only voter need not wait for an election time-out.</summary>
    public void EndRebuild()
    {
        Rebuild = null;
        Outbox.MayFound = Options.Memory == MemberMemory.Blank;
        if (Membership.IsSoleVoter(Self) && Leader.IsNone) Timer.Expire();
    }

    public void BecomeFollower(Term term, MemberId leader)
    {
        Invariant.Check(term >= Term, $"{term} {Term}");
        Role.Leave();
        if (term > Term)
        {
            Term = term;
            Vote = MemberId.None;
        }
        // A follower that only learns of a newer term keeps its timer running. Otherwise candidates with short logs could
        // prevent better candidates from starting an election.
        if (Role is not FollowerRole || !leader.IsNone) Timer.Reset();
        Leader = leader;
        Role = new FollowerRole(this);
    }

    /// <summary>
    /// Ends a term that has two histories, which takes a member that went back in time. The answers of
    /// this member then depose its leaders, and the next election compares the histories.
    /// </summary>
    public void AbandonTerm() => BecomeFollower(Term.Next, MemberId.None);

    /// <summary>Accepts the leader of this term.</summary>
    public void Follow(MemberId leader)
    {
        Invariant.Check(Leader.IsNone || Leader == leader, $"two leaders in term {Term}: {Leader} and {leader}");
        Leader = leader;
        Timer.Reset();
        Promise.Give(Clock.Monotonic);
    }

    /// <summary>The newest snapshot, in a form that the member can read. Terms came with the same version as return addresses.</summary>
    public SnapshotMetadata SnapshotFor(MemberId member) =>
        Addresses.PlaceOf(member).ReadsReturnAddress ? Log.Snapshot : Log.Snapshot with { Terms = null };

    /// <summary>
    /// Handles a received snapshot. It contains committed state that this member may not know to be
    /// committed.
    /// </summary>
    public void TakeSnapshot(SnapshotMetadata snapshot)
    {
        // If the log holds the snapshot's last entry, it holds all entries before it, and there is nothing to install (thesis
        // §5.1).
        if (Log.Matches(snapshot.Index, snapshot.Term))
        {
            Log.CommitTo(snapshot.Index);
            return;
        }
        Log.Install(snapshot);
        Writes.CutFrom(LogIndex.Zero.Next);
        Clock.Anchor(Log.LastStamp);
    }

    /// <summary>Votes for a candidate in this term.</summary>
    public void VoteFor(MemberId candidate, string? address = null)
    {
        Invariant.Check(Vote.IsNone || Vote == candidate || Is(RaftMutant.VoteTwice),
            $"second vote in term {Term}: {Vote} and {candidate}");
        Vote = candidate;
        VoteAddress = address;
        if (Role is BallotRole) BecomeFollower(Term, MemberId.None);
        if (Role is FollowerRole follower) follower.HasVoted = true;
        Timer.Reset();
    }

    /// <summary>
    /// Starts an election if this member may. With pre-vote, it first asks whether it could win,
    /// unless the leader requested the election.
    /// </summary>
    public void Campaign(bool transfer)
    {
        if (!Promotable || (!transfer && StandsByLeader)) return;
        Role.Leave();
        Leader = MemberId.None;
        Histories.Announce();
        if (Options.PreVote && !transfer)
        {
            Timer.Reset();
            var candidacy = Is(RaftMutant.ElectionIgnoresDisks) ? null : (Role as BallotRole)?.Candidacy;
            var asking = new PreCandidateRole(this, candidacy);
            Role = asking;
            asking.Ask();
            return;
        }
        Stand(transfer);
    }

    /// <summary>Enters the next term as a candidate.</summary>
    public void Stand(bool transfer)
    {
        Term = Term.Next;
        Vote = Self;
        Leader = MemberId.None;
        Timer.Reset();
        var candidate = new CandidateRole(this);
        Role = candidate;
        candidate.Ask(transfer);
    }

    /// <param name="electionTicks">How long the votes took.</param>
    public void BecomeLeader(int electionTicks)
    {
        Invariant.Check(Role is BallotRole { Candidacy: not null } && Vote == Self && DurableHardState == new HardState(Term, Self),
            $"{Role} {Vote} {DurableHardState}");
        Leader = Self;
        Timer.RestartPeriod();
        Clock.BeginTerm(Log.LastStamp, Options.Incarnation);
        var leader = new LeaderRole(this, electionTicks);
        Role = leader;
        leader.Begin();
    }
}
