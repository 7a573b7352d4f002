using Hive.Queen;
using Hive.Queen.Core;
using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation.Moves;

/// <summary>
/// Copies the folders of members to other addresses, moves machines by the steps of the manual, and
/// divides the network between a machine and its copy. Copies stay on after the faults end.
/// </summary>
internal sealed class MoveNemesis(Timeline timeline, Trace trace, SimRandom random, QueensPlan plan, Cluster cluster)
{
    private const int MaxMachines = 10;
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(2), LongestSplit = TimeSpan.FromSeconds(4);

    private readonly Dictionary<SimMember, string> _formerAddresses = [];
    private SimMember? _lastMoved;
    private SimMember? _unstarted;
    private int _addresses;
    private int _splits;
    private bool _isOver;

    public int Copies { get; private set; }

    public int Relocations { get; private set; }

    private bool HasClusterFiles => plan.Addressing == Addressing.ClusterFiles;

    /// <summary>The machines at the addresses of the committed membership.</summary>
    private SimMember[] Holders => [.. cluster.CommittedMembership().Members.Select(cluster.FindAt).Where(IsStarted).OfType<SimMember>()];

    /// <summary>True if each member has a sound machine at its address, and all of them have the committed membership.</summary>
    private bool IsSettled
    {
        get
        {
            Membership committed = cluster.CommittedMembership();
            ReadOnlyMemory<byte> encoded = RaftCodec.Encode(committed);
            bool IsCurrent(SimMember machine) => machine is { IsUp: true, Remembers: true, Core.Raft: var raft }
                && raft is { MembershipChangePending: false, IsMovePending: false }
                && raft.PersistedIndex >= raft.Core.Log.Memberships.CurrentIndex
                && encoded.Span.SequenceEqual(((ReadOnlyMemory<byte>)RaftCodec.Encode(raft.Membership)).Span);
            return Holders.Count(IsCurrent) == committed.Members.Count(member => member.Id != _unstarted?.Id);
        }
    }

    public void Start()
    {
        cluster.MoveBegan += SplitAtMove;
        if (random.OneIn(2))
        {
            Plan();
            return;
        }
        // Later there are usually copies, which rule this fault out.
        if (random.OneIn(3)) timeline.After(LongestPause * 0.75, AddUnstarted);
        timeline.After(LongestPause, MoveMost);
        timeline.After(2 * LongestPause, Plan);
    }

    public void Heal()
    {
        _isOver = true;
        Join();
        HelpMovedMachines();
    }

    private void Plan() => timeline.After(random.Between(TimeSpan.Zero, LongestPause), () =>
    {
        if (_isOver) return;
        random.Pick<Action>([CopyAny, Split, SplitWithCopy, SplitWithCopy, MoveOne, MoveMost, EmptyFolder, ReplaceMember])();
        Plan();
    });

    /// <summary>Of two voters only one is copied, because copies of both would be a cluster of their own.</summary>
    private bool MayCopy(SimMember machine) =>
        cluster.Members.Count < MaxMachines && IsStarted(machine) && (plan.Members > 2 || machine.Id == cluster.Members[0].Id);

    private bool IsStarted(SimMember? machine) => machine != _unstarted;

    /// <summary>Adds a member whose machine never runs. Two voters would need its consent to take a moved partner.</summary>
    private void AddUnstarted()
    {
        if (plan.Members < 3 || !IsSettled || cluster.Leader is not { } leader) return;
        _unstarted = cluster.Find(cluster.AddMember(isKnownToBeNew: false))!;
        _unstarted.Crash();
        _unstarted.IsRetired = true;
        MemberAttributes known = MemberAttributes.None with { PeerUrls = [_unstarted.Address.Reached!] };
        var step = new SetMember(_unstarted.Id, MemberKind.JoiningVoter, known.Encode());
        leader.Put(new QueenInput.ChangeMembership(0, MembershipChange.Of(step)));
    }

    private void CopyAny()
    {
        SimMember source = random.Pick(cluster.Members);
        if (!MayCopy(source)) return;
        SimMember copy = Copy(source);
        Place(copy, NewAddress());
        if (!HasClusterFiles && random.OneIn(2)) copy.Address.Claimed = source.Address.Claimed;
    }

    /// <summary>The new machine is off. It starts when crashed members do.</summary>
    private SimMember Copy(SimMember source)
    {
        Copies++;
        trace.Event("copy", source.Id.Value, (ulong)cluster.Members.Count, 0);
        return cluster.AddCopy(source);
    }

    private string NewAddress() => $"new-{++_addresses}:2380";

    private static void Place(SimMember machine, string address)
    {
        (machine.Address.Reached, machine.Address.Claimed) = (address, address);
        machine.Address.ClusterFile?[machine.Id] = address;
    }

    private void MoveOne()
    {
        if (!IsSettled) return;
        SimMember machine = random.Pick(Holders);
        if (HasClusterFiles)
        {
            _lastMoved = machine;
            if (plan.Members > 2 || MayCopy(machine)) Move(machine, leavesFolder: random.OneIn(2));
        }
        else if (cluster.Leader is { } leader && MayCopy(machine) && plan.Members > 2)
        {
            SimMember copy = Copy(machine);
            Place(copy, NewAddress());
            copy.Start();
            leader.Put(new QueenInput.ChangeMembership(0, MembershipChange.Of(new SetAttributes(copy.Id, copy.Attributes))));
        }
    }

    /// <summary>At most one old folder stays, and no other copy exists, so no majority is left at the old addresses.</summary>
    private void MoveMost()
    {
        if (_isOver || !HasClusterFiles || !IsSettled || cluster.Members.Count(IsStarted) > Holders.Length) return;
        Relocations++;
        SimMember[] all = Holders;
        SimMember stays = random.Pick(all);
        SimMember leavesFolder = random.Pick(all);
        foreach (SimMember machine in all) machine.Crash();
        foreach (SimMember machine in all)
        {
            if (machine != stays || random.OneIn(3)) Move(machine, machine == leavesFolder && plan.Members > 2);
        }
        foreach (SimMember machine in all) WriteClusterFile(machine, all);
        foreach (SimMember machine in all) machine.Start();
    }

    private void Move(SimMember machine, bool leavesFolder)
    {
        machine.Crash();
        trace.Event("move", machine.Id.Value, leavesFolder ? 1u : 0, 0);
        bool returns = _formerAddresses.Remove(machine, out string? former) && random.OneIn(2);
        if (leavesFolder && MayCopy(machine)) Copy(machine).Address.Segment = -1;
        else _formerAddresses[machine] = machine.Address.Reached!;
        Place(machine, returns ? former! : NewAddress());
    }

    private static void WriteClusterFile(SimMember machine, IEnumerable<SimMember> others)
    {
        foreach (SimMember other in others.Where(other => other.Id != machine.Id))
        {
            machine.Address.ClusterFile?[other.Id] = other.Address.Reached!;
        }
    }

    /// <summary>A moved machine may not know where the leader is by now. The operator corrects its cluster file.</summary>
    private void HelpMovedMachines() => timeline.After(LongestSplit, () =>
    {
        SimMember[] holders = Holders;
        foreach (SimMember machine in cluster.Members.Where(IsStarted).Where(one => holders.All(holder => holder.Id != one.Id)))
        {
            if (cluster.Leader is not { } leader || machine.Address.ClusterFile is not { } file) continue;
            if (machine.Id == leader.Id || file.GetValueOrDefault(leader.Id) == leader.Address.Reached) continue;
            machine.Crash();
            WriteClusterFile(machine, [leader]);
            machine.Start();
        }
        TakeBackOverlappingMove();
        HelpMovedMachines();
    });

    /// <summary>
    /// A machine has left while the leader began to move another member, so no majority stays. As the
    /// manual says, the operator gives it its former address again.
    /// </summary>
    private void TakeBackOverlappingMove()
    {
        if (cluster.Leader is not null || _lastMoved is not { } machine || Holders.Any(holder => holder.Id == machine.Id)) return;
        bool SuspendsAnother(SimMember holder) => holder.Core is { Raft: var raft }
            && raft.Membership.Voters.Any(voter => voter != machine.Id && raft.Core.Addresses.IsSuspended(voter));
        if (!Holders.Any(SuspendsAnother) || !_formerAddresses.Remove(machine, out string? former)) return;
        machine.Crash();
        Place(machine, former);
        machine.Start();
    }

    /// <summary>A move that begins meanwhile would leave no majority with data, so this needs members that only an operator moves.</summary>
    private void EmptyFolder()
    {
        if (!IsSettled || plan.Members < 3 || (HasClusterFiles && plan.Members < 5)) return;
        SimMember machine = random.Pick(Holders);
        trace.Event("amnesia", machine.Id.Value, 1, 0);
        machine.Crash();
        machine.Remembers = false;
        machine.Disk.Restore([]);
    }

    /// <summary>Adds a member, or removes the surplus one, so that members that lag do not know all voters.</summary>
    private void ReplaceMember()
    {
        if (plan.Members < 3 || cluster.Members.Count >= MaxMachines || cluster.Leader is not { } leader) return;
        Membership present = leader.Membership;
        if (!present.Members.All(member => cluster.FindAt(member) is { Remembers: true })) return;
        MembershipStep step;
        if (present.Voters.Length > plan.Members)
        {
            step = new RemoveMember(random.Pick(present.Voters));
        }
        else
        {
            SimMember added = cluster.Find(cluster.AddMember(isKnownToBeNew: false))!;
            step = new SetMember(added.Id, MemberKind.JoiningVoter, added.Attributes);
        }
        leader.Put(new QueenInput.ChangeMembership(0, MembershipChange.Of(step)));
    }

    private void Split() => Separate([.. cluster.Members.Where(_ => random.OneIn(2))]);

    /// <summary>A copy restarts with just enough real members for a majority, apart from its original.</summary>
    private void SplitWithCopy()
    {
        SimMember[] copies = [.. cluster.Members.Where(IsStarted).Except(Holders)];
        if (copies.Length == 0) return;
        List<SimMember> side = WithMajority(random.Pick(copies));
        Separate(side);
        foreach (SimMember machine in side.Where(_ => !random.OneIn(3)))
        {
            machine.Crash();
            machine.Start();
        }
    }

    /// <summary>The old machine of a member meets members that have not heard of the move.</summary>
    private void SplitAtMove(SimMember leader, Member before)
    {
        if (_isOver || random.OneIn(2) || cluster.FindAt(before) is not { } old) return;
        void SeparateOld()
        {
            Separate([.. WithMajority(old).Where(machine => machine != leader)]);
            old.Start();
        }
        if (random.OneIn(2)) timeline.After(TimeSpan.Zero, SeparateOld);
        else timeline.After(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(5)), SeparateOld);
    }

    private List<SimMember> WithMajority(SimMember machine)
    {
        List<SimMember> side = [.. Holders.Where(holder => holder.Id != machine.Id && !holder.IsLeader)];
        while (side.Count > plan.Members / 2) side.RemoveAt(random.Below(side.Count));
        side.Add(machine);
        return side;
    }

    private void Separate(List<SimMember> side)
    {
        if (_isOver) return;
        trace.Event("segments", (ulong)side.Count, 0, 0);
        foreach (SimMember machine in cluster.Members) machine.Address.Segment = side.Contains(machine) ? 1 : 0;
        int split = ++_splits;
        timeline.After(random.Between(TimeSpan.Zero, LongestSplit), () =>
        {
            if (split == _splits) Join();
        });
    }

    private void Join()
    {
        foreach (SimMember machine in cluster.Members) machine.Address.Segment = 0;
    }
}
