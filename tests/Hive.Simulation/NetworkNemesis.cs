using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation;

/// <summary>
/// Breaks and stalls connections. It considers who is the leader and who votes, because the worst
/// partitions are those along majorities.
/// </summary>
internal sealed class NetworkNemesis(Timeline timeline, Trace trace, SimRandom random, Cluster cluster)
{
    private readonly SortedSet<MemberId> _majority = [];
    private long _isolations;
    private bool _over;

    public void Heal()
    {
        _over = true;
        cluster.Network.Heal();
    }

    /// <summary>Divides the network into two parts, or sometimes repairs it.</summary>
    public void Partition()
    {
        cluster.Network.Heal();
        trace.Event("partition", 0, 0, 0);
        if (random.OneIn(3)) return;
        var side = cluster.Members.Where(_ => random.OneIn(2)).Select(m => m.Id).ToHashSet();
        if (cluster.Leader is { } leader && random.OneIn(2))
        {
            // Separates the leader with fewer voters than it needs, and with some learners.
            var voters = leader.Core!.Raft.Membership.Voters;
            int company = random.Below(Math.Max(1, voters.Length / 2));
            if (random.OneIn(2)) side.UnionWith(cluster.Members.Select(m => m.Id));
            side.ExceptWith(voters);
            side.Add(leader.Id);
            for (; company > 0; company--) side.Add(random.Pick(voters));
        }
        Split(side);
    }

    public void OneWay()
    {
        cluster.Network.Heal();
        trace.Event("one-way", 0, 0, 0);
        foreach (var from in cluster.Members)
            foreach (var to in cluster.Members)
                if (random.OneIn(5)) cluster.Network.Cut(from.Id, to.Id);
    }

    /// <summary>
    /// Connects only one majority at a time. When the next one replaces it, only one member belongs
    /// to both, and it crashes in half of the cases.
    /// </summary>
    /// <param name="witness">That member; if none, a random one.</param>
    public void Shift(TimeSpan pace, MemberId witness)
    {
        var voters = cluster.CommittedMembership().Voters;
        if (voters.Length < 3) return;
        if (witness.IsNone)
        {
            witness = _majority.Count > 0 && random.OneIn(2) ? random.Pick([.. _majority]) : cluster.Leader?.Id ?? random.Pick(voters);
        }
        var next = new SortedSet<MemberId>(voters.Where(v => !_majority.Contains(v))) { witness };
        while (next.Count <= voters.Length / 2) next.Add(random.Pick(voters));
        while (next.Count > voters.Length / 2 + 1 && random.Pick([.. next]) is var one && one != witness) next.Remove(one);
        trace.Event("shift", witness.Value, (ulong)next.Count, 0);
        _majority.Clear();
        _majority.UnionWith(next);
        cluster.Network.Heal();
        Split([.. next]);
        if (random.OneIn(2)) cluster.Find(witness)?.Crash();
        if (random.OneIn(2)) timeline.After(random.Between(TimeSpan.FromMilliseconds(100), pace + TimeSpan.FromSeconds(1)), LetBackIn);
    }

    /// <summary>Makes some connections hold back their messages.</summary>
    public void Stall()
    {
        var one = cluster.Leader is { } leader && random.OneIn(2) ? leader.Id : random.Pick(cluster.Members).Id;
        trace.Event("stall", one.Value, 0, 0);
        var longest = TimeSpan.FromMilliseconds(random.Pick([50, 400, 1200]));
        int which = random.Below(3);
        foreach (var other in cluster.Members)
        {
            if (other.Id == one || random.OneIn(3)) continue;
            if (which != 0) cluster.Network.Stall(one, other.Id, timeline.Now + random.Between(TimeSpan.Zero, longest));
            if (which != 1) cluster.Network.Stall(other.Id, one, timeline.Now + random.Between(TimeSpan.Zero, longest));
        }
    }

    /// <summary>
    /// Isolates one member for some time, in one or both directions. The previously isolated one is
    /// connected again.
    /// </summary>
    /// <param name="noticed">If true, its connections break, so that others start an election at
    /// once while its earlier messages are still on their way.</param>
    public void Isolate(MemberId member, TimeSpan length, bool bothWays, bool noticed)
    {
        LetBackIn();
        trace.Event("isolate", member.Value, 0, 0);
        int which = bothWays ? 2 : random.Below(4);
        foreach (var other in cluster.Members)
        {
            if (other.Id == member) continue;
            if (which != 0) cluster.Network.Cut(member, other.Id);
            if (which != 1) cluster.Network.Cut(other.Id, member);
            if (noticed) cluster.Network.Break(member, other.Id);
        }
        long isolation = ++_isolations;
        timeline.After(length, () => { if (isolation == _isolations) LetBackIn(); });
    }

    /// <summary>Two members cannot reach each other for some time. All others can.</summary>
    public void Part(MemberId one, MemberId other, TimeSpan length)
    {
        LetBackIn();
        trace.Event("part", one.Value, other.Value, 0);
        cluster.Network.Cut(one, other);
        cluster.Network.Cut(other, one);
        long isolation = ++_isolations;
        timeline.After(length, () => { if (isolation == _isolations) LetBackIn(); });
    }

    /// <summary>Cuts all connections between two groups for some time. Other connections work again.</summary>
    public void Part(IReadOnlyList<MemberId> some, IReadOnlyList<MemberId> others, TimeSpan length)
    {
        LetBackIn();
        if (_over) return;
        foreach (MemberId one in some)
        {
            foreach (MemberId other in others.Except(some))
            {
                trace.Event("part", one.Value, other.Value, 0);
                cluster.Network.Cut(one, other);
                cluster.Network.Cut(other, one);
            }
        }
        long isolation = ++_isolations;
        timeline.After(length, () => { if (isolation == _isolations) LetBackIn(); });
    }

    public void LetBackIn()
    {
        if (!_over) cluster.Network.Heal();
    }

    /// <summary>
    /// During a membership change, separates the new members from the old ones, or isolates the
    /// leader with a few others.
    /// </summary>
    public void SplitChange(SimMember leader, TimeSpan after)
    {
        var before = leader.Core!.Raft.Membership;
        timeline.After(after, () =>
        {
            if (_over) return;
            trace.Event("split-change", leader.Id.Value, 0, 0);
            cluster.Network.Heal();
            var side = cluster.Members.Where(m => before.Find(m.Id) is null).Select(m => m.Id).ToHashSet();
            side.Add(leader.Id);
            for (int company = random.Below(Math.Max(1, before.Voters.Length / 2)); company > 0; company--)
            {
                side.Add(random.Pick(before.Voters));
            }
            Split(side);
        });
    }

    private void Split(HashSet<MemberId> side)
    {
        foreach (var from in cluster.Members)
            foreach (var to in cluster.Members)
                if (side.Contains(from.Id) != side.Contains(to.Id)) cluster.Network.Cut(from.Id, to.Id);
    }
}
