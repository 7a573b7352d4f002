using System.Collections.Immutable;
using Hive.Queen.Core;
using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation;

/// <summary>
/// Causes the faults of a plan until they are repaired. Network faults are in
/// <see cref="NetworkNemesis"/>.
/// </summary>
internal sealed class Nemesis
{
    private const long EmptyDisk = long.MaxValue / 2;
    private const int MaxMembers = 7;
    private static readonly TimeSpan RightBehindCommit = TimeSpan.FromMicroseconds(600);
    private static readonly TimeSpan RightBehindTransfer = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan LongestOffice = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LongestDeaf = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ShortestBlink = TimeSpan.FromMilliseconds(2), LongestBlink = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestLease = TimeSpan.FromMilliseconds(250);
    private static readonly (TimeSpan, TimeSpan) HealthyDisk = (TimeSpan.FromMicroseconds(80), TimeSpan.FromMicroseconds(800));

    /// <summary>A command without effect that members of the first level cannot read.</summary>
    private static readonly GuardedCommand OfSecondLevel =
        new(new Guard.Holds(new Comparison(CompareTarget.Mod, CompareResult.Less, "k"u8.ToArray())), new TickCommand());

    private readonly Timeline _timeline;
    private readonly Trace _trace;
    private readonly SimRandom _random;
    private readonly QueensPlan _plan;
    private readonly Cluster _cluster;
    private readonly NetworkNemesis _network;
    private readonly AmnesiaNemesis _amnesia;
    private readonly List<Action> _choices = [];
    private readonly bool _rotsEverywhere;
    private MemberId _rotten;
    private bool _over;

    public Nemesis(Timeline timeline, Trace trace, SimRandom random, QueensPlan plan, Cluster cluster)
    {
        (_timeline, _trace, _random, _plan, _cluster) = (timeline, trace, random, plan, cluster);
        _network = new NetworkNemesis(timeline, trace, random.Fork(), cluster);
        // Damage on every member together with a lost disk can destroy the last copy of an entry.
        _rotsEverywhere = random.OneIn(2) && !plan.Faults.HasFlag(Faults.Amnesia);
        _amnesia = new AmnesiaNemesis(timeline, trace, random.Fork(), cluster, _network) { Rotten = () => _rotten };
    }

    public int Strikes { get; private set; }

    public void Start()
    {
        void Choose(Faults fault, Action strike)
        {
            if (_plan.Faults.HasFlag(fault)) _choices.Add(strike);
        }
        Choose(Faults.Crash, CrashOne);
        Choose(Faults.AllDown, () => { if (_random.OneIn(4)) foreach (var member in _cluster.Members) member.Crash(); });
        Choose(Faults.Pause, () => AnyUp()?.Pause(_random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(3))));
        Choose(Faults.Partition, _network.Partition);
        Choose(Faults.OneWay, _network.OneWay);
        Choose(Faults.Shift, () => _network.Shift(_plan.BetweenFaults, MemberId.None));
        Choose(Faults.Stall, _network.Stall);
        Choose(Faults.SlowDisk, SlowDisk);
        Choose(Faults.FullDisk, FullDisk);
        Choose(Faults.WallSteps, StepWallClock);
        Choose(Faults.Drift, Drift);
        Choose(Faults.Transfer, Transfer);
        Choose(Faults.Membership, ChangeMembership);
        Choose(Faults.Rot, _rotsEverywhere ? RotEverywhere : Rot);
        Choose(Faults.Amnesia, _amnesia.Strike);
        if (_plan.Faults.HasFlag(Faults.Ambush))
        {
            _cluster.Elected += leader => { if (_random.OneIn(2)) Ambush(leader, _plan.AmbushWithin); };
            _cluster.FirstCommitted += leader => { if (_random.OneIn(2)) Ambush(leader, RightBehindCommit); };
        }
        if (_plan.Faults.HasFlag(Faults.Usurp))
        {
            _cluster.Elected += leader =>
            {
                if (_random.OneIn(2)) Usurp(leader,
                _random.OneIn(3) ? _random.Between(TimeSpan.Zero, LongestOffice) : TimeSpan.Zero);
            };
            _cluster.FirstCommitted +=
                leader => Usurp(leader, _random.Between(TimeSpan.Zero, _random.OneIn(3) ? LongestOffice : RightBehindCommit));
        }
        Plan();
        KeepStarting();
    }

    public void StartFormerFounder() => new FormerFounderNemesis(_timeline, _cluster, _amnesia.ReplaceMachine).Start();

    /// <summary>Ends all faults and starts all members.</summary>
    public void Heal()
    {
        _over = _amnesia.IsOver = true;
        _trace.Event("heal", 0, 0, 0);
        _network.Heal();
        _cluster.Network.Faults = SimNetwork.Healthy;
        Stalls.Slowness.None.ApplyTo(_cluster);
        foreach (var member in _cluster.Members)
        {
            member.CrashPointsPerMille = 0;
            member.HeldUpOnceIn = 0;
            member.Disk.Room = EmptyDisk;
            member.DiskLatency = HealthyDisk;
            member.Start();
        }
    }

    private void Plan() => _timeline.After(_random.Between(TimeSpan.Zero, _plan.BetweenFaults * 2), () =>
    {
        if (_over || _choices.Count == 0) return;
        Strikes++;
        _random.Pick(_choices)();
        Plan();
    });

    /// <summary>Starts crashed members again after some time.</summary>
    private void KeepStarting() => _timeline.After(_random.Between(TimeSpan.FromMilliseconds(5), _plan.LongestDown), () =>
    {
        if (_over) return;
        foreach (var member in _cluster.Members)
            if (!member.IsUp && _random.OneIn(2)) StartAgain(member);
        _cluster.MakeVersionsKnown();
        if (_plan.Versions != Versions.New && _random.OneIn(4)) AnyUp()?.Propose(OfSecondLevel, _ => { });
        KeepStarting();
    });

    private void StartAgain(SimMember member)
    {
        member.Start();
        int life = member.Life;
        if (!_plan.Faults.HasFlag(Faults.Flapping) || _random.OneIn(3)) return;
        _timeline.After(_random.Between(TimeSpan.FromMilliseconds(2), TimeSpan.FromMilliseconds(400)),
            () => { if (!_over && member.Life == life) member.Crash(); });
    }

    private SimMember? AnyUp()
    {
        var member = _random.Pick(_cluster.Members);
        return member.IsUp ? member : null;
    }

    private SimMember? LeaderOrAny() => _random.OneIn(2) ? _cluster.Leader : AnyUp();

    private void CrashOne()
    {
        if (_plan.Leases != Leases.Off && _random.OneIn(2) && _cluster.Leader is { } leader) CrashWhoPromised(leader);
        else LeaderOrAny()?.Crash();
    }

    /// <summary>
    /// One voter does not hear the leader, and asks the others for votes again and again. The
    /// others have promised to support the leader. They crash, and are asked again as soon as they
    /// start. Their promises must still count.
    /// </summary>
    private void CrashWhoPromised(SimMember leader)
    {
        var voters = leader.Core!.Raft.Membership.Voters;
        if (voters.Length < 3 || _random.Pick(voters) is var deaf && deaf == leader.Id) return;
        _network.Part(leader.Id, deaf, LongestDeaf);
        int life = leader.Life;
        _timeline.After(_random.Between(LongestLease, LongestDeaf), () =>
        {
            if (_over || leader.Life != life) return;
            foreach (var voter in voters.Where(v => v != leader.Id && v != deaf)) CrashShortly(_cluster.Find(voter)!);
        });
    }

    private void CrashShortly(SimMember member)
    {
        member.Crash();
        _timeline.After(_random.Between(ShortestBlink, LongestBlink), () => { if (!_over && !member.IsUp) StartAgain(member); });
    }

    /// <summary>
    /// A member was elected, or committed its first entry. It is attacked before the others know of
    /// it, and the member that was isolated before is connected again.
    /// </summary>
    private void Ambush(SimMember leader, TimeSpan within)
    {
        int life = leader.Life;
        _timeline.After(_random.Between(TimeSpan.Zero, within), () =>
        {
            if (_over || leader.Life != life) return;
            Strikes++;
            switch (_random.Below(5))
            {
                case 0:
                    _network.LetBackIn();
                    leader.Crash();
                    break;
                case 1:
                    leader.Pause(_random.Between(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(1)));
                    break;
                default:
                    _network.Isolate(leader.Id, _random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(3)), bothWays: false,
                        noticed: _random.OneIn(2));
                    break;
            }
        });
    }

    /// <summary>
    /// Isolates the leader before any member can have received its last message, so it continues
    /// alone. The previously isolated one is connected again.
    /// </summary>
    private void Usurp(SimMember leader, TimeSpan after)
    {
        int life = leader.Life;
        bool noticed = _random.OneIn(2);
        _timeline.After(after, () =>
        {
            if (_over || leader.Life != life) return;
            Strikes++;
            _network.Isolate(leader.Id, _random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2)), bothWays: true, noticed);
        });
    }

    /// <summary>
    /// Changes the rate of one clock. Sometimes all clocks get the worst rates that leader leases
    /// allow: the leader's clock is slow, the others are fast, and the leader is isolated while it
    /// answers reads by its lease.
    /// </summary>
    private void Drift()
    {
        if (_random.OneIn(2) || _cluster.Leader is not { } leader)
        {
            AnyUp()?.Clock.SetRate(_random.Pick([MemberClock.Slowest, MemberClock.Right, MemberClock.Fastest]));
            return;
        }
        foreach (var member in _cluster.Members) member.Clock.SetRate(member == leader ? MemberClock.Slowest : MemberClock.Fastest);
        if (_plan.Leases != Leases.Off) Usurp(leader, _random.Between(TimeSpan.Zero, LongestLease));
    }

    /// <summary>
    /// Transfers the leadership. Sometimes the leader is isolated at that moment, so that it does
    /// not learn the result while it may still answer reads by its lease.
    /// </summary>
    private void Transfer()
    {
        if (_cluster.Leader is not { } leader) return;
        leader.Put(new QueenInput.Transfer(0, _random.OneIn(2) ? MemberId.None : _random.Pick(_cluster.Members).Id));
        if (_plan.Leases != Leases.Off && _random.OneIn(2)) Usurp(leader, _random.Between(TimeSpan.Zero, RightBehindTransfer));
    }

    /// <summary>
    /// Makes a wall clock jump, sometimes that of a leader which is isolated at that moment.
    /// </summary>
    private void StepWallClock()
    {
        if (LeaderOrAny() is not { } member) return;
        member.Clock.WallOffset = TimeSpan.FromSeconds(_random.Between(-100_000, 100_000));
        if (_plan.Leases != Leases.Off && member.IsLeader && _random.OneIn(2)) Usurp(member, TimeSpan.Zero);
    }

    private void SlowDisk()
    {
        if (_random.OneIn(6))
        {
            SlowAll();
            return;
        }
        if (LeaderOrAny() is not { } member) return;
        member.DiskLatency = (TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(_random.Between(10, 1500)));
        _timeline.After(_random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(4)), () => member.DiskLatency = HealthyDisk);
    }

    private void SlowAll()
    {
        Stalls.Slowness.Draw(_random).ApplyTo(_cluster);
        TimeSpan length = _random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10));
        _timeline.After(length, () => Stalls.Slowness.None.ApplyTo(_cluster));
        if (!_random.OneIn(4)) return;
        foreach (var member in _cluster.Members) member.Pause(length / 3);
    }

    private void FullDisk()
    {
        if (AnyUp() is not { } member) return;
        _trace.Event("full", member.Id.Value, 0, 0);
        member.Disk.Room = _random.Below(100_000);
        _timeline.After(_random.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(4)), () => member.Disk.Room = EmptyDisk);
    }

    /// <summary>
    /// Makes one membership change, or two at the same time by operators who do not know of each
    /// other. Sometimes the network is divided at that moment.
    /// </summary>
    private void ChangeMembership()
    {
        if (_cluster.Leader is not { } leader) return;
        if (_random.OneIn(4))
        {
            ChangeTwiceAndSplit(leader);
            return;
        }
        var present = leader.Core!.Raft.Membership;
        for (int changes = _random.OneIn(3) ? 2 : 1; changes > 0; changes--)
            if (DrawChange(present) is { } change) leader.Put(new QueenInput.ChangeMembership(0, change));
        if (_random.OneIn(3))
        {
            _network.SplitChange(leader, _random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(_random.Pick([1, 5, 30]))));
        }
    }

    /// <summary>
    /// Two operators each add or remove a voter at the same time, and members that do not know of
    /// the change are isolated. If both changes were accepted, both sides would have a majority.
    /// </summary>
    private void ChangeTwiceAndSplit(SimMember leader)
    {
        var voters = leader.Core!.Raft.Membership.Voters;
        bool adds = leader.Core.Raft.Membership.Members.Length + 2 <= MaxMembers && (voters.Length < 4 || _random.OneIn(2));
        if (!adds && voters.Length < 4) return;
        MemberId[] others = [.. voters.Where(v => v != leader.Id)];
        int first = _random.Below(others.Length);
        for (int i = 0; i < 2; i++)
        {
            MembershipStep step = adds ? Adding(MemberKind.Voter) : new RemoveMember(others[(first + i) % others.Length]);
            leader.Put(new QueenInput.ChangeMembership(0, MembershipChange.Of(step)));
        }
        _network.SplitChange(leader, TimeSpan.Zero);
    }

    /// <summary>A new machine joins, of the newest version there is. Half of them are added without saying what they can apply, as `member add` does.</summary>
    private SetMember Adding(MemberKind kind)
    {
        // Hive itself adds a member as a learner first. One that votes at once could not wait until the others have vouched for it.
        var id = _cluster.AddMember(isKnownToBeNew: kind == MemberKind.Voter);
        return new SetMember(id, kind, _random.OneIn(2) ? _cluster.Find(id)!.Attributes : null);
    }

    /// <summary>Adds, removes or replaces a member, up to <see cref="MaxMembers"/>.</summary>
    private MembershipChange? DrawChange(Membership present)
    {
        var steps = ImmutableArray.CreateBuilder<MembershipStep>();
        if (_random.OneIn(2) && present.Members.Length > 1) steps.Add(new RemoveMember(_random.Pick(present.Members).Id));
        if (present.Members.Length < MaxMembers && (_random.OneIn(2) || steps.Count == 0))
        {
            var kind = _random.Pick([MemberKind.Voter, MemberKind.Voter, MemberKind.JoiningVoter, MemberKind.Learner]);
            steps.Add(Adding(kind));
        }
        var learner = present.Members.FirstOrDefault(m => m.Kind == MemberKind.Learner);
        if (learner is not null && _random.OneIn(2) && steps.All(s => s.Member != learner.Id))
        {
            steps.Add(new SetMember(learner.Id, MemberKind.Voter, null));
        }
        return steps.Count == 0 ? null : new MembershipChange(steps.DrainToImmutable()) { Joint = _random.OneIn(3) };
    }

    /// <summary>
    /// Damages the journal of one stopped member: bits flip, or a write went to a wrong position.
    /// The same member is used as long as it exists, so that only a minority of every possible
    /// membership is damaged.
    /// </summary>
    private void Rot()
    {
        var inForce = _cluster.MembershipsInForce();
        if (inForce.All(m => m.Find(_rotten) is null)) _rotten = _random.Pick(_cluster.Members).Id;
        if (inForce.Any(m => m.Quorum.Tally(id => id != _rotten) != VoteOutcome.Won)) return;
        var member = _cluster.Find(_rotten)!;
        if (member.IsRetired || _cluster.Members.Any(m => m != member && !m.Remembers && inForce.Any(f => f.IsVoter(m.Id)))) return;
        member.Crash();
        bool rotted = _random.OneIn(3) ? member.Disk.Misdirect("journal") : member.Disk.Rot("journal");
        _trace.Event("rot", member.Id.Value, rotted ? 1u : 0, 0);
        // Prefers the member that alone knows what two majorities agreed on.
        if (_random.OneIn(2)) _network.Shift(_plan.BetweenFaults, member.Id);
    }

    /// <summary>
    /// Stops all members, and damages different committed entries on each of them, so that one
    /// readable copy of each entry remains. No majority has a complete log then, so there can be no
    /// leader. Membership changes are not damaged: a member without any record of the others would
    /// not know which members to ask, and an operator must repair it (docs/decisions/raft.md).
    /// </summary>
    private void RotEverywhere()
    {
        var inForce = _cluster.MembershipsInForce();
        foreach (var member in _cluster.Members) member.Crash();
        var copies = new SortedDictionary<LogIndex, int>();
        // Copies on members that leave, or that not all members know, do not count, because they may be switched off or not be
        // asked.
        var disks = _cluster.Members.Where(m => !m.IsRetired && inForce.All(f => f.Find(m.Id) is not null))
            .Select(m => (Member: m, Entries: m.Disk.JournalEntries())).ToList();
        // A record that a later leader has replaced is no longer part of that member's log, so it is no copy.
        foreach (var entries in disks.Select(disk => disk.Entries))
        {
            EntryId[] written = [.. entries.Select(e => e.Id)];
            for (int at = written.Length - 1; at >= 0; at--)
            {
                var (index, term) = written[at];
                if (written.Skip(at + 1).Any(later => later.Index <= index && later.Term > term)) entries.RemoveAt(at);
            }
        }
        foreach (var disk in disks)
            foreach (var index in disk.Entries.Where(e => _cluster.IsCommitted(e.Id)).Select(e => e.Id.Index).Distinct())
                copies[index] = copies.GetValueOrDefault(index) + 1;
        foreach (var (member, entries) in disks)
        {
            ulong rotted = 0;
            for (int tries = _random.Between(1, 8); tries > 0 && entries.Count > 0; tries--)
            {
                var (id, file, at, size) = _random.Pick(entries);
                if (copies.GetValueOrDefault(id.Index) < 2 || !_cluster.IsCommitted(id) || _cluster.ChangesMembership(id.Index)
                    || !file.Rot(_random, at, size))
                {
                    continue;
                }
                copies[id.Index]--;
                rotted++;
            }
            _trace.Event("rot", member.Id.Value, rotted, 1);
        }
    }
}
