using Hive.Raft.Tests.Cluster;

namespace Hive.Raft.Tests.Paper;

/// <summary>
/// Leader leases (thesis §6.4.1): the promises of the voters, and how long the leader uses them. A
/// tick is 10 ms and a promise 100 ms, of which the leader uses 80 ms.
/// </summary>
public class LeaseTests
{
    private static readonly MemberId Two = new(2), Three = new(3);
    private static readonly TimeSpan Promise = TimeSpan.FromMilliseconds(100);
    private ulong _read;

    private static StillCluster Led()
    {
        var cluster = new StillCluster(3, o => o with { VoterLease = Promise });
        cluster.Elect(1);
        return cluster;
    }

    [Fact]
    public void Lease_lasts_four_fifths_of_the_promise_from_the_send_of_its_round()
    {
        var cluster = Led();
        cluster.Tick(1);
        cluster.Isolated.Add(1);
        cluster.Tick(1, 6);
        cluster.Isolated.Clear();
        cluster.Wire.RemoveAll(m => m is not Heartbeat { Round: 2 });
        cluster.Settle();
        cluster.Isolated.Add(1);
        Assert.True(AnswersAtOnce(cluster));
        cluster.Tick(1);
        Assert.True(AnswersAtOnce(cluster));
        cluster.Tick(1);
        Assert.False(AnswersAtOnce(cluster));
    }

    [Fact]
    public void Attempted_transfer_ends_leases_for_the_term()
    {
        var cluster = Led();
        cluster.Tick(1);
        cluster.Settle();
        Assert.True(AnswersAtOnce(cluster));
        cluster.Do(1, node => node.TransferLeadership(Two));
        cluster.Wire.Clear();
        Assert.False(AnswersAtOnce(cluster));
        for (int i = 0; i < 20; i++)
        {
            cluster.Tick(1);
            cluster.Wire.RemoveAll(m => m is TimeoutNow);
            cluster.Settle();
        }
        cluster.Isolated.Add(1);
        Assert.Equal(RaftRole.Leader, cluster[1].Node.Role);
        Assert.False(AnswersAtOnce(cluster));
    }

    [Fact]
    public void Voter_with_a_too_short_promise_does_not_count()
    {
        var cluster = Led();
        foreach (ulong id in (ulong[])[2, 3])
        {
            cluster[id].Crash(0);
            cluster[id].Adjust = o => o with { VoterLease = id == 2 ? TimeSpan.Zero : Promise - TimeSpan.FromMilliseconds(1) };
            cluster[id].Start();
        }
        cluster.Tick(1);
        cluster.Settle();
        cluster.Wire.Clear();
        cluster.Tick(1, 8);
        cluster.Settle();
        Assert.False(AnswersAtOnce(cluster));
    }

    [Fact]
    public void Change_of_membership_ends_the_lease_until_the_new_quorum_has_promised()
    {
        var cluster = Led();
        cluster.Tick(1);
        cluster.Settle();
        Assert.True(AnswersAtOnce(cluster));
        cluster.Do(1, node => node.ProposeMembership(MembershipChange.Of(new SetMember(new MemberId(4), MemberKind.Learner, null))));
        cluster.Wire.Clear();
        Assert.False(AnswersAtOnce(cluster));
        cluster.Settle();
        cluster.Isolated.Add(1);
        Assert.True(AnswersAtOnce(cluster));
    }

    [Fact]
    public void Leader_without_a_vote_has_no_lease()
    {
        var cluster = Led();
        cluster.Do(1, node => node.ProposeMembership(MembershipChange.Of(new RemoveMember(new MemberId(1)))));
        cluster.Wire.RemoveAll(m => m is AppendRequest);
        cluster.Tick(1);
        while (cluster.Wire.Any(m => m is Heartbeat or HeartbeatResponse))
        {
            cluster.Wire.RemoveAll(m => m is AppendRequest);
            cluster.SettleOne();
        }
        Assert.Equal((RaftRole.Leader, true), (cluster[1].Node.Role, cluster[1].Node.MembershipChangePending));
        Assert.False(AnswersAtOnce(cluster));

        var alone = new StillCluster(1, o => o with { VoterLease = Promise, VoterLeaseBefore = Promise });
        alone.Tick(1);
        alone.Elect(1);
    }

    [Fact]
    public void Promise_of_a_voter_survives_a_new_term()
    {
        var cluster = Led();
        cluster.Tick(2);
        cluster.Tick(1);
        cluster.Settle();
        // An answer to a request that it sent before it heard the leader. Its term is over, but the lease of the leader is not.
        cluster.Step(2, new PreVoteResponse(Three, Two, new Term(5), false));
        Assert.Equal((new Term(5), MemberId.None), (cluster[2].Node.Term, cluster[2].Node.Leader));
        Assert.False(Votes(cluster, new Term(5)));
        Assert.False(Votes(cluster, new Term(6)));
        cluster.Tick(2, 8);
        Assert.False(Votes(cluster, new Term(5)));
        cluster.Tick(2);
        Assert.True(Votes(cluster, new Term(5)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Restarted_voter_keeps_its_earlier_promises(bool promisesStill)
    {
        var cluster = Led();
        cluster[2].Crash(0);
        cluster[2].Adjust = o => o with { VoterLease = promisesStill ? Promise : TimeSpan.Zero, VoterLeaseBefore = Promise };
        cluster[2].Start();
        cluster.Tick(2);
        Assert.False(Votes(cluster, new Term(2)));
        cluster.Tick(2, 10);
        Assert.True(Votes(cluster, new Term(2)));
    }

    /// <summary>
    /// Found by the simulator. Member 1 founded the cluster alone, then lost its log: the membership that is left names it the only voter, and an only voter need not stand by
    /// a leader. Its vote elected member 3 while leader 2 still answered reads by its lease.
    /// </summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Founder_that_lost_its_log_keeps_its_promise_to_the_leader(bool endIsKnown)
    {
        var cluster = new StillCluster(1, o => o with { VoterLease = Promise, VoterLeaseBefore = Promise });
        cluster.Tick(1, 11);
        cluster.Elect(1);
        foreach (ulong id in (ulong[])[2, 3])
        {
            cluster.Add(id, Membership.Empty);
            cluster.Do(1, node => node.ProposeMembership(MembershipChange.Of(new SetMember(new MemberId(id), MemberKind.Voter, null))));
            cluster.Settle();
            cluster.Tick(1);
            cluster.Settle();
        }
        cluster.Do(1, node => node.TransferLeadership(Two));
        cluster.Settle();
        Assert.Equal((RaftRole.Leader, "voters=(1 2 3)"), (cluster[2].Node.Role, cluster[2].Node.Membership.ToString()));
        cluster.Isolated.Add(3);
        cluster.Tick(2);
        cluster.Settle();
        cluster[1].Crash(0);
        var end = cluster[1].Disk.Rot(1);
        cluster[1].Adjust = o => o with { PromisedEnd = end };
        if (endIsKnown) cluster[1].Start();
        else cluster[1].Start(MemberMemory.Lost);
        cluster.Tick(1);
        cluster.Step(1, new VoteRequest(Three, new MemberId(1), new Term(9), end.Index, end.Term, false));
        // Neither the vote nor the term: a newer term would depose the leader that holds the lease.
        Assert.Equal(cluster[2].Node.Term, cluster[1].Node.Term);
        cluster.Tick(1, 10);
        cluster.Step(1, new VoteRequest(Three, new MemberId(1), new Term(9), end.Index, end.Term, false));
        Assert.Equal((new Term(9), endIsKnown ? Three : MemberId.None), (cluster[1].Node.Term, cluster[1].Node.Core.Vote));
    }

    [Fact]
    public void Voter_with_a_promise_becomes_candidate_only_for_a_transfer()
    {
        var cluster = Led();
        cluster.Tick(2);
        cluster.Tick(1);
        cluster.Settle();
        cluster.Do(2, node => node.Campaign());
        Assert.Equal(RaftRole.Follower, cluster[2].Node.Role);
        cluster.Step(2, new TimeoutNow(new MemberId(1), Two, new Term(1)));
        Assert.Equal(RaftRole.Candidate, cluster[2].Node.Role);
    }

    [Fact]
    public void Voter_can_become_candidate_after_its_promise()
    {
        var cluster = Led();
        cluster.Tick(2, 9);
        cluster.Do(2, node => node.Campaign());
        Assert.Equal(RaftRole.Follower, cluster[2].Node.Role);
        cluster.Tick(2);
        cluster.Do(2, node => node.Campaign());
        Assert.Equal(RaftRole.PreCandidate, cluster[2].Node.Role);
    }

    /// <summary>Whether member 2 votes for member 3 when asked in that term.</summary>
    private static bool Votes(StillCluster cluster, Term term)
    {
        int before = cluster.Taken.Count;
        cluster.Step(2, new VoteRequest(Three, Two, term, new LogIndex(9), new Term(4), false));
        return cluster.Taken.Skip(before).Any(t => t.Member == 2 && t.Ready.SendAfterPersist.Any(m => m is VoteResponse { Granted: true }));
    }

    /// <summary>Whether member 1 answers a read before it has heard from another member.</summary>
    private bool AnswersAtOnce(StillCluster cluster)
    {
        ulong number = ++_read;
        cluster.Do(1, node => node.ReadIndex(number));
        return cluster.Taken.Any(t => t.Member == 1 && t.Ready.ReadStates.Any(r => r.Number == number && !r.Refused));
    }
}
