using Hive.Raft.Tests.Cluster;

namespace Hive.Raft.Tests;

/// <summary>A member that may have forgotten something counts in no quorum until it can do no harm.</summary>
public class RebuildTests
{
    private static readonly byte[] Precious = "precious"u8.ToArray();

    private static Membership Founders(int size) => Membership.Of([.. Enumerable.Range(1, size).Select(id => (ulong)id)]);

    private static void Run(StillCluster cluster, int ticks, params ulong[] members)
    {
        for (; ticks > 0; ticks--)
        {
            foreach (ulong member in members) cluster.Tick(member);
            cluster.Settle();
        }
    }

    private static void Wipe(StillCluster cluster, ulong member, int size, MemberMemory memory, KnownMembers? remembered = null)
    {
        cluster[member].Crash(0);
        cluster[member].Wipe(Founders(size));
        cluster[member].Start(memory, remembered);
    }

    /// <summary>Member 1 leads, and entry 2 is committed without the members that lag.</summary>
    private static StillCluster Committed(int size, params ulong[] lagging)
    {
        var cluster = new StillCluster(size);
        cluster.Elect(1);
        cluster.Isolated.UnionWith(lagging);
        cluster.Do(1, node => node.Propose(Precious, 1));
        cluster.Settle();
        Assert.Equal(new LogIndex(2), cluster[1].Node.CommitIndex);
        cluster.Isolated.Clear();
        return cluster;
    }

    private static StillCluster Blank(int size)
    {
        var cluster = new StillCluster(size);
        for (ulong id = 1; id <= (ulong)size; id++) Wipe(cluster, id, size, MemberMemory.Blank);
        return cluster;
    }

    private static bool HasLeader(StillCluster cluster, params ulong[] members) =>
        members.Any(id => cluster[id].Node.Role == RaftRole.Leader);

    [Theory]
    [InlineData(MemberMemory.Lost)]
    [InlineData(MemberMemory.Blank)]
    [InlineData(MemberMemory.Unconfirmed)]
    public void Emptied_member_and_lagging_member_wait_for_the_third(MemberMemory memory)
    {
        StillCluster cluster = Committed(3, lagging: 3);
        cluster[1].Crash(0);
        Wipe(cluster, 2, 3, memory);
        Run(cluster, 200, 2, 3);
        Assert.False(HasLeader(cluster, 2, 3));
        Assert.Equal(new MemberId(1), Assert.Single(cluster[2].Node.RebuildProgress!.Silent));

        cluster[1].Start();
        Run(cluster, 100, 1, 2, 3);
        Assert.False(cluster[2].Node.IsRebuilding);
        Assert.All(new ulong[] { 1, 2, 3 }, id => Assert.Equal(Precious, cluster.EntryOf(id, 2).Payload.ToArray()));
    }

    [Theory]
    [InlineData(MemberMemory.Lost)]
    [InlineData(MemberMemory.Blank)]
    public void Emptied_member_gets_the_log_of_an_idle_leader_that_has_not_noticed_its_restart(MemberMemory memory)
    {
        StillCluster cluster = Committed(3);
        Wipe(cluster, 2, 3, memory);
        // All members answer before the first heartbeat arrives, so it proposes no marker.
        Run(cluster, 30, 2);
        Assert.Empty(cluster[2].Node.RebuildProgress!.Silent);

        Run(cluster, 100, 1, 2, 3);

        Assert.False(cluster[2].Node.IsRebuilding);
        Assert.Equal(Precious, cluster.EntryOf(2, 2).Payload.ToArray());
    }

    [Fact]
    public void Emptied_member_waits_for_a_voter_whose_removal_is_not_committed()
    {
        StillCluster cluster = Committed(3);
        cluster.Isolated.Add(1);
        cluster.Do(1, node => node.ProposeMembership(MembershipChange.Of(new RemoveMember(new MemberId(3)))));
        for (int turn = 0; turn < 200 && cluster[3].Node.CommitIndex < new LogIndex(3); turn++) Run(cluster, 1, 2, 3);
        Term committed = cluster.EntryOf(3, 3).Term;
        cluster[1].Crash(0);
        cluster[1].Start();
        cluster[3].Crash(0);
        Wipe(cluster, 2, 3, MemberMemory.Lost);
        cluster.Isolated.Clear();
        Run(cluster, 200, 1, 2);
        Assert.False(HasLeader(cluster, 1, 2));
        Assert.Equal(new MemberId(3), Assert.Single(cluster[2].Node.RebuildProgress!.Silent));

        cluster[3].Start();
        Run(cluster, 200, 1, 2, 3);
        Assert.False(cluster[2].Node.IsRebuilding);
        Assert.All(new ulong[] { 1, 2, 3 }, id => Assert.Equal(committed, cluster.EntryOf(id, 3).Term));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Emptied_member_keeps_the_entries_of_a_voter_whose_leaving_is_not_committed(bool staysAsLearner)
    {
        StillCluster cluster = Committed(3, lagging: 3);
        var leaving = new MemberId(1);
        cluster.Isolated.Add(1);
        cluster.Do(1, node => node.ProposeMembership(
            MembershipChange.Of(staysAsLearner ? new SetMember(leaving, MemberKind.Learner, null) : new RemoveMember(leaving))));
        cluster.Settle();
        cluster[1].Crash(0);
        cluster[1].Start();
        Wipe(cluster, 2, 3, MemberMemory.Lost);
        cluster.Isolated.Clear();
        Run(cluster, 200, 2, 3);
        Assert.False(HasLeader(cluster, 2, 3));

        Run(cluster, 300, 1, 2, 3);
        Assert.False(cluster[2].Node.IsRebuilding);
        Assert.All(new ulong[] { 2, 3 }, id => Assert.Equal(Precious, cluster.EntryOf(id, 2).Payload.ToArray()));
    }

    [Fact]
    public void Member_rebuilds_although_a_deposed_leader_gave_it_a_log_as_long_as_the_one_that_it_lost()
    {
        StillCluster cluster = Committed(3);
        cluster.Isolated.Add(1);
        cluster.Do(1, node => node.Propose(Precious, 2));
        for (int turn = 0; turn < 200 && cluster[3].Node.CommitIndex < new LogIndex(3); turn++) Run(cluster, 1, 2, 3);
        ulong leader = cluster[2].Node.Role == RaftRole.Leader ? 2UL : 3UL, victim = 5 - leader;
        Run(cluster, 3, leader);
        Wipe(cluster, victim, 3, MemberMemory.Lost);
        cluster.Isolated.Clear();
        cluster.Isolated.Add(leader);
        Run(cluster, 3, 1);
        Assert.Equal(cluster.EntryOf(1, 3).Term, cluster.EntryOf(victim, 3).Term);

        cluster.Isolated.Clear();
        Run(cluster, 100, leader, 1, victim);

        Assert.False(cluster[victim].Node.IsRebuilding);
        Assert.Equal(cluster.EntryOf(leader, 3).Term, cluster.EntryOf(victim, 3).Term);
    }

    [Fact]
    public void Rebuilding_member_gives_a_leader_no_majority_for_writes_or_reads()
    {
        StillCluster cluster = Committed(3);
        cluster[3].Crash(0);
        Wipe(cluster, 2, 3, MemberMemory.Lost);
        cluster.Do(1, node => node.Propose(new byte[1], 2));
        cluster.Do(1, node => node.ReadIndex(77));
        Run(cluster, 100, 1, 2);
        Assert.Equal(new LogIndex(2), cluster[1].Node.CommitIndex);
        Assert.Equal(new LogIndex(2), cluster[2].Applied);
        Assert.DoesNotContain(cluster.Taken.SelectMany(taken => taken.Ready.ReadStates), read => !read.Refused);
        Assert.False(cluster[2].Node.ReadIndex(78));
    }

    [Fact]
    public void One_of_five_rebuilds_while_another_is_down()
    {
        StillCluster cluster = Committed(5);
        cluster[5].Crash(0);
        Wipe(cluster, 2, 5, MemberMemory.Lost);
        Run(cluster, 10, 1, 2, 3, 4);
        Assert.False(cluster[2].Node.IsRebuilding);
        cluster[4].Crash(0);
        cluster.Do(1, node => node.Propose(new byte[1], 2));
        cluster.Settle();
        Assert.Equal(cluster[1].Node.LastIndex, cluster[1].Node.CommitIndex);
    }

    [Theory]
    [InlineData(1UL)]
    [InlineData(2UL)]
    public void Either_of_two_members_rebuilds_from_the_other(ulong emptied)
    {
        StillCluster cluster = Committed(2);
        Wipe(cluster, emptied, 2, MemberMemory.Lost);
        Run(cluster, 150, 1, 2);
        Assert.True(HasLeader(cluster, 1, 2) && !cluster[emptied].Node.IsRebuilding);
        Assert.Equal(Precious, cluster.EntryOf(emptied, 2).Payload.ToArray());
    }

    [Fact]
    public void Member_that_has_all_answers_votes_only_for_the_most_complete_log()
    {
        StillCluster cluster = Committed(3, lagging: 3);
        Wipe(cluster, 2, 3, MemberMemory.Blank);
        Run(cluster, 1, 2);
        Assert.Empty(cluster[2].Node.RebuildProgress!.Silent);
        cluster[1].Crash(0);
        Run(cluster, 200, 2, 3);
        Assert.False(HasLeader(cluster, 2, 3));
    }

    [Fact]
    public void Members_that_all_lack_their_marks_continue_when_all_have_answered()
    {
        StillCluster cluster = Committed(3, lagging: 3);
        foreach (ulong id in new ulong[] { 1, 2, 3 }) cluster[id].Crash(0);
        foreach (ulong id in new ulong[] { 1, 2, 3 }) cluster[id].Start(MemberMemory.Unconfirmed);
        Run(cluster, 100, 1, 2, 3);
        Assert.All(new ulong[] { 1, 2, 3 }, id => Assert.True(cluster[id].Applied > new LogIndex(2) && !cluster[id].Node.IsRebuilding));
    }

    [Fact]
    public void Majority_that_lost_its_data_does_not_continue_from_a_survivor()
    {
        StillCluster cluster = Committed(3, lagging: 3);
        Wipe(cluster, 1, 3, MemberMemory.Blank);
        Wipe(cluster, 2, 3, MemberMemory.Blank);
        Run(cluster, 200, 1, 2, 3);
        Assert.False(HasLeader(cluster, 1, 2, 3));
        Assert.True(cluster[1].Node.RebuildProgress!.IsMajorityLost);
    }

    [Fact]
    public void Founders_that_all_answer_found_the_cluster_at_once()
    {
        StillCluster cluster = Blank(3);
        Run(cluster, 1, 1, 2, 3);
        Assert.All(new ulong[] { 1, 2, 3 }, id => Assert.False(cluster[id].Node.IsRebuilding));
    }

    [Fact]
    public void First_pre_votes_of_founders_wait_for_the_disk()
    {
        StillCluster cluster = Blank(3);
        Run(cluster, 100, 1, 2, 3);
        Assert.True(HasLeader(cluster, 1, 2, 3));
        Assert.DoesNotContain(cluster.Taken.SelectMany(taken => taken.Ready.SendNow),
            message => message is PreVoteRequest { Term.Value: 1 } or PreVoteResponse { Granted: true, Term.Value: 1 });
    }

    [Fact]
    public void Majority_of_founders_waits_for_the_last_one_and_then_founds_without_it()
    {
        StillCluster cluster = Blank(3);
        cluster[3].Crash(0);
        Run(cluster, 50, 1, 2);
        Assert.True(cluster[1].Node.IsRebuilding);
        Run(cluster, 80, 1, 2);
        Assert.True(HasLeader(cluster, 1, 2));
        cluster[3].Start(MemberMemory.Blank);
        Run(cluster, 10, 1, 2, 3);
        Assert.False(cluster[3].Node.IsRebuilding);
    }

    [Fact]
    public void Member_on_a_new_disk_founds_nothing_with_a_founder_that_has_seen_no_election()
    {
        var cluster = new StillCluster(3);
        cluster.Isolated.Add(3);
        cluster.Elect(1);
        cluster[1].Crash(0);
        cluster.Isolated.Clear();
        Wipe(cluster, 2, 3, MemberMemory.Blank);
        Assert.Equal(Term.Zero, cluster[3].Node.Term);
        Run(cluster, 300, 2, 3);
        Assert.False(HasLeader(cluster, 2, 3));

        cluster[1].Start();
        Run(cluster, 100, 1, 2, 3);
        Assert.False(cluster[2].Node.IsRebuilding);
    }

    [Fact]
    public void Only_founder_on_a_new_disk_founds_nothing_when_a_later_member_calls()
    {
        StillCluster cluster = Committed(3);
        cluster[3].Crash(0);
        Wipe(cluster, 1, 1, MemberMemory.Blank);
        Run(cluster, 200, 1, 2);
        Assert.False(HasLeader(cluster, 1, 2));
        Assert.Equal(LogIndex.Zero, cluster[1].Node.LastIndex);
    }

    private static KnownMembers Roster(ulong index, ulong term, params ulong[] members) =>
        new(new EntryId(new LogIndex(index), new Term(term)), Membership.Of(members));

    [Fact]
    public void Only_founder_on_a_new_disk_waits_for_the_members_that_it_remembers()
    {
        StillCluster cluster = Committed(3);
        cluster.Isolated.Add(1);
        Wipe(cluster, 1, 1, MemberMemory.Blank, Roster(1, 1, 1, 2, 3));
        Run(cluster, 300, 1);
        Assert.True(cluster[1].Node.RebuildProgress is { Silent.Length: 2, IsOnlyRemembered: true });

        cluster.Isolated.Clear();
        Run(cluster, 200, 1, 2, 3);
        Assert.False(cluster[1].Node.IsRebuilding);
        Assert.Equal(Precious, cluster.EntryOf(1, 2).Payload.ToArray());
    }

    [Fact]
    public void Emptied_member_does_not_trust_a_removed_member_with_an_older_log_than_it_remembers()
    {
        StillCluster cluster = Committed(2);
        cluster.Isolated.UnionWith([3UL, 4UL]);
        Wipe(cluster, 1, 2, MemberMemory.Lost, Roster(9, 2, 1, 3, 4));
        Run(cluster, 300, 1, 2);
        Assert.False(HasLeader(cluster, 1, 2));
        Assert.Equal([new MemberId(3), new MemberId(4)], cluster[1].Node.RebuildProgress!.Silent.AsEnumerable());
    }

    [Fact]
    public void Remembered_member_need_not_answer_if_a_newer_log_lacks_it()
    {
        StillCluster cluster = Committed(2);
        cluster.Isolated.Add(3);
        Wipe(cluster, 1, 2, MemberMemory.Lost, Roster(1, 1, 1, 2, 3));
        Run(cluster, 300, 1, 2);
        Assert.False(cluster[1].Node.IsRebuilding);
    }

    [Fact]
    public void Emptied_founders_begin_again_when_all_remembered_members_are_empty()
    {
        StillCluster cluster = Committed(3);
        for (ulong id = 1; id <= 3; id++) Wipe(cluster, id, 3, MemberMemory.Blank, Roster(1, 1, 1, 2, 3));
        Run(cluster, 200, 1, 2, 3);
        Assert.True(HasLeader(cluster, 1, 2, 3));
    }

    [Fact]
    public void Only_founder_that_has_run_before_never_founds_again()
    {
        StillCluster cluster = Committed(1);
        Wipe(cluster, 1, 1, MemberMemory.Lost);
        Run(cluster, 200, 1);
        Assert.True(cluster[1].Node.RebuildProgress!.IsMajorityLost);
    }

    [Fact]
    public void Only_voter_ignores_a_leader_that_is_not_a_member()
    {
        StillCluster cluster = Committed(1);
        cluster.Step(1, new AppendRequest(new MemberId(3), new MemberId(1), new Term(9), LogIndex.Zero, Term.Zero, [], LogIndex.Zero));
        Assert.Equal((RaftRole.Leader, new Term(1)), (cluster[1].Node.Role, cluster[1].Node.Term));
        Assert.IsType<HistoryReport>(Assert.Single(cluster.Wire));
    }

    [Fact]
    public void Answer_to_an_earlier_start_is_ignored()
    {
        StillCluster cluster = Committed(2);
        Wipe(cluster, 2, 2, MemberMemory.Lost);
        cluster.Step(2, new RecallResponse(new MemberId(1), new MemberId(2), Incarnation: 1, MemberMemory.Intact, Term.Zero, MemberId.None,
            default, default, Founders(2)));
        Assert.Single(cluster[2].Node.RebuildProgress!.Silent);
    }
}
