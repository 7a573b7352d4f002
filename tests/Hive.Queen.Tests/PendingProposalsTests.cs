using Hive.Queen.Core;
using Hive.Raft;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

public class PendingProposalsTests
{
    private readonly List<CoreAnswer> _answers = [];
    private readonly RaftNode _raft;
    private readonly PendingProposals _proposals;

    public PendingProposalsTests()
    {
        var options = new RaftOptions { Self = new MemberId(1), Incarnation = 1 };
        _raft = new RaftNode(options, default, new BlankLog(SnapshotMetadata.Genesis(Raft.Membership.Of(1))), new SeededJitter(7));
        _proposals = new PendingProposals(_raft, new QueenLimits(), new ClusterLevel(_raft), _answers.Add);
    }

    private static byte[] Tick => default(ProposalHeader).Encode(new TickCommand());

    private static byte[] Put(int bytes) =>
        default(ProposalHeader).Encode(new MutateCommand(new PutOperation(new byte[1], new byte[bytes])));

    private void Lead()
    {
        _raft.Observe(default);
        _raft.Campaign();
        while (_raft.HasReady)
        {
            if (_raft.TakeReady().Ticket is { } ticket) _raft.Persisted(ticket);
        }
        Assert.Equal(RaftRole.Leader, _raft.Role);
    }

    [Fact]
    public void Proposal_waits_for_a_leader()
    {
        _proposals.Propose(5, Tick, leaderOnly: false, TimeSpan.Zero);
        Assert.Empty(_answers);
        Lead();
        LogIndex before = _raft.LastIndex;
        _proposals.TryParked();
        Assert.Equal(before.Next, _raft.LastIndex);
        _proposals.Applied(5, new ApplyResult(_raft.LastIndex, _raft.Term, Revision.Empty, StoreError.None, null));
        Assert.Equal(QueenCode.Ok, Assert.Single(_answers).Code);
    }

    [Fact]
    public void Timeout_distinguishes_not_proposed_from_unknown()
    {
        var limits = new QueenLimits();
        _proposals.Propose(5, Tick, leaderOnly: false, TimeSpan.Zero);
        _proposals.Expire(limits.RequestTimeout);
        Assert.Equal(new CoreAnswer(5, QueenCode.NoLeader), Assert.Single(_answers));
        Lead();
        _proposals.Propose(6, Tick, leaderOnly: false, TimeSpan.Zero);
        _proposals.Expire(limits.RequestTimeout);
        Assert.Equal(new CoreAnswer(6, QueenCode.TimedOut), _answers[1]);
    }

    [Fact]
    public void Proposal_lost_to_a_newer_term_is_repeated_unless_a_snapshot_hides_its_fate()
    {
        Lead();
        _proposals.Propose(5, Tick, leaderOnly: false, TimeSpan.Zero);
        LogIndex first = _raft.LastIndex;
        _proposals.FirstOfTermApplied(_raft.Term.Next);
        Assert.Empty(_answers);
        Assert.Equal(first.Next, _raft.LastIndex);
        _proposals.Installed();
        Assert.Equal(new CoreAnswer(5, QueenCode.LeaderChanged), Assert.Single(_answers));
        Assert.Equal(first.Next, _raft.LastIndex);
    }

    /// <summary>The leader handed over, so a refusal may still be on its way. It must not be needed.</summary>
    [Theory]
    [InlineData(MemberAttributes.NewestEntries, MemberAttributes.NewestEntries, true)]
    [InlineData(1, 1, false)]
    [InlineData(1, MemberAttributes.NewestEntries, false)]
    public void Proposal_forwarded_to_an_earlier_leader_is_repeated_if_that_leader_cannot_append_it_any_more(
        byte entries, byte later, bool isCertain)
    {
        Raft.Membership members = TwoMembers(entries);
        var follower = new RaftNode(new RaftOptions { Self = new MemberId(1), Incarnation = 1 }, default,
            new BlankLog(SnapshotMetadata.Genesis(members)), new SeededJitter(7));
        follower.Observe(default);
        follower.Step(new Heartbeat(new MemberId(2), new MemberId(1), new Term(1), LogIndex.Zero, 1));
        var proposals = new PendingProposals(follower, new QueenLimits(), new ClusterLevel(follower), _answers.Add);
        proposals.Propose(5, Tick, leaderOnly: false, TimeSpan.Zero);

        var upgrade = new Entry(new Term(2), new LogIndex(1), EntryKind.Membership, default, RaftCodec.Encode(TwoMembers(later)));
        follower.Step(new AppendRequest(new MemberId(2), new MemberId(1), new Term(2), LogIndex.Zero, Term.Zero, [upgrade], LogIndex.Zero));
        proposals.FirstOfTermApplied(new Term(2));

        Assert.Equal(isCertain ? [] : new[] { new CoreAnswer(5, QueenCode.LeaderChanged) }, _answers);
        Assert.Equal(isCertain ? 2 : 1, follower.TakeReady().SendNow.OfType<ProposeRequest>().Count());
    }

    private static Raft.Membership TwoMembers(byte entries)
    {
        var attributes = (MemberAttributes.None with { Entries = entries }).Encode();
        Assert.True(Raft.Membership.TryCreate([.. new[] { 1UL, 2UL }
            .Select(id => new Member(new MemberId(id), MemberKind.Voter, false, attributes))], out Raft.Membership members));
        return members;
    }

    [Fact]
    public void Command_above_the_level_of_the_cluster_is_not_proposed()
    {
        Lead();
        LogIndex before = _raft.LastIndex;
        var guard = new Guard.Holds(new Comparison(CompareTarget.Mod, CompareResult.Less, new byte[1]));
        _proposals.Propose(5, default(ProposalHeader).Encode(new GuardedCommand(guard, new TickCommand())), false, TimeSpan.Zero);
        Assert.Equal((before, true), (_raft.LastIndex, Assert.Single(_answers).IsUnknownToMembers));
    }

    [Fact]
    public void Waiting_proposals_are_limited_in_bytes()
    {
        var proposals = new PendingProposals(_raft, new QueenLimits { WaiterBytes = 100 }, new ClusterLevel(_raft), _answers.Add);
        proposals.Propose(1, Put(60), leaderOnly: false, TimeSpan.Zero);
        proposals.Propose(2, Tick, leaderOnly: false, TimeSpan.Zero);
        Assert.Equal(new CoreAnswer(2, QueenCode.TooManyRequests), Assert.Single(_answers));
    }
}

/// <summary>An empty durable log.</summary>
internal sealed class BlankLog(SnapshotMetadata genesis) : ILogView
{
    public SnapshotMetadata Snapshot => genesis;
    public LogIndex FirstIndex => new(1);
    public LogIndex LastIndex => LogIndex.Zero;
    public Term? TermAt(LogIndex index) => index == LogIndex.Zero ? Term.Zero : null;
    public bool TryRead(LogIndex from, LogIndex to, long maxBytes, List<Entry> into) => false;
    public Term? TermBefore(EntryId entry) => null;
    public Entry? ReadCopy(EntryId entry) => null;
}
