using Hive.Histories;
using Hive.Journal;
using Hive.Queen;
using Hive.Queen.Core;
using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;

namespace Hive.Simulation.Returns;

/// <summary>
/// The owner of virtual machines. It takes snapshots and restores them, switches machines off and on,
/// adds and removes members, and recovers the cluster. Each seed uses only some of these actions.
/// </summary>
internal sealed class QueenOwner(Timeline timeline, Trace trace, SimRandom random, Cluster cluster, KeptWritesChecker kept)
{
    private const int MostMachines = 9, FrozenSegment = -1;

    private readonly List<Snapshots> _snapshots = [];
    private readonly HashSet<SimMember> _switchedOff = [];
    private readonly HashSet<SimMember> _discarded = [];
    private readonly List<Action> _actions = [];
    private Action? _resume;
    private TimeSpan _pace;
    private bool _isOver;

    /// <summary>Null if the machines run only queens.</summary>
    public IMachineGuests? Guests { get; init; }

    public int Restores { get; private set; }

    public int Resumes { get; private set; }

    public int Recoveries { get; private set; }

    public ClusterEpoch LatestEpoch { get; private set; }

    /// <summary>True if a machine has gone back, or has lost its folder, since <see cref="LatestEpoch"/> began.</summary>
    public bool HasLostDataInLatestEpoch { get; private set; }

    /// <summary>Pods and volumes need more time than queens to react to an action.</summary>
    private int Slowness => Guests is null ? 1 : 7;

    private SimMember[] Machines => [.. cluster.Members.Where(machine => !_discarded.Contains(machine) && !IsFrozen(machine))];

    public void Start()
    {
        List<Action> optional = [RestoreSome, RestoreSome, FreezeSome, Join, Join, Remove, SwitchOffSome, Recover];
        // The checkers of the guests need a cluster that has its objects.
        if (Guests is null) optional.Add(EmptyFolder);
        _actions.AddRange([TakeSnapshots, SwitchOnSome, .. optional.Where(_ => random.OneIn(2))]);
        // A single machine is of interest only if others join it.
        if (Machines.Length == 1) _actions.AddRange([Join, Join, RestoreSome]);
        _pace = TimeSpan.FromMilliseconds(random.Pick([1000, 3000, 6000])) * Slowness;
        timeline.After(random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(4)), () =>
        {
            TakeSnapshots();
            Plan();
        });
    }

    /// <summary>Ends the owner's actions, and starts every machine that the owner still has.</summary>
    public void BootAll()
    {
        _isOver = true;
        _resume?.Invoke();
        foreach (SimMember machine in Machines) SwitchOn(machine);
    }

    /// <summary>Recovers the member with the most data, as the manual says. Returns null if none has any.</summary>
    public SimMember? StopAllAndRecover()
    {
        SimMember[] machines = [.. Machines.OrderByDescending(machine => machine.Core?.Raft.LastIndex)];
        foreach (SimMember machine in machines)
        {
            StopQueen(machine);
            // A clock may have jumped ahead at an earlier recovery. The clocks of machines with guests never jump.
            if (Guests is null) machine.Clock.WallOffset = TimeSpan.FromDays(2);
        }
        return machines.FirstOrDefault(TryRecover);
    }

    private static bool IsFrozen(SimMember machine) => machine.Address.Segment == FrozenSegment;

    private void Plan() => timeline.After(random.Between(TimeSpan.Zero, _pace), () =>
    {
        if (_isOver) return;
        random.Pick(_actions)();
        Plan();
    });

    /// <summary>Chooses one machine, several or all.</summary>
    private SimMember[] Some() => random.Below(4) switch
    {
        0 => Machines,
        1 => [.. Machines.Where(_ => random.OneIn(2))],
        2 => [Machines[0]],
        _ => [random.Pick(Machines)],
    };

    private void TakeSnapshots()
    {
        static (string, SimFile)[] CopyFiles(SimMember machine) =>
            [.. machine.Disk.Files.Select(name => (name, machine.Disk[name].Copy()))];
        _snapshots.Add(new Snapshots(Machines.ToDictionary(machine => machine.Id, CopyFiles), Guests?.TakeSnapshots()));
    }

    private void RestoreSome()
    {
        var snapshot = random.Pick(_snapshots);
        foreach (SimMember machine in Some())
        {
            if (random.OneIn(4)) snapshot = random.Pick(_snapshots);
            if (!snapshot.Files.TryGetValue(machine.Id, out var files)) continue;
            Restores++;
            snapshot.Guests?.Restore(machine.Id, hasMemory: false);
            Replace(machine, machine.Disk.Files, files);
        }
    }

    private void EmptyFolder()
    {
        SimMember machine = random.Pick(Machines);
        Replace(machine, machine.Disk.Folder, []);
    }

    private void Replace(SimMember machine, IReadOnlyList<string> lost, (string Name, SimFile File)[] files)
    {
        trace.Event("go-back", machine.Id.Value, (ulong)files.Length, 0);
        machine.Crash();
        foreach (string name in lost) machine.Disk.Lose(name);
        foreach ((string name, SimFile file) in files) machine.Disk.Put(name, file);
        kept.Forget(machine);
        HasLostDataInLatestEpoch = true;
        SwitchOn(machine);
    }

    /// <summary>
    /// Takes snapshots with memory. The processes stand still, and copies of their disks live the future
    /// that the later restore discards.
    /// </summary>
    private void FreezeSome()
    {
        if (_resume is not null) return;
        TimeSpan length = random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(12) * Slowness);
        IGuestSnapshots? guests = Guests?.TakeSnapshots();
        (SimMember Frozen, SimMember Future)[] pairs = [.. Some().Where(machine => machine.IsUp).Select(one => (one, Freeze(one, length)))];
        Action resume = _resume = () =>
        {
            _resume = null;
            foreach ((SimMember frozen, SimMember future) in pairs)
            {
                guests?.Restore(frozen.Id, hasMemory: true);
                Resume(frozen, future);
            }
        };
        timeline.After(length, () =>
        {
            if (_resume == resume) resume();
        });
    }

    private SimMember Freeze(SimMember machine, TimeSpan length)
    {
        trace.Event("freeze", machine.Id.Value, 0, 0);
        SimMember future = cluster.AddCopy(machine);
        machine.Pause(length);
        (machine.Address.Reached, machine.Address.Segment) = ("frozen", FrozenSegment);
        // If a fault ends the frozen process, it stays down until the restore.
        machine.IsRetired = true;
        future.Start();
        return future;
    }

    private void Resume(SimMember frozen, SimMember future)
    {
        trace.Event("resume", frozen.Id.Value, 0, 0);
        Resumes++;
        StopQueen(future);
        _discarded.Add(future);
        _switchedOff.Remove(future);
        kept.Forget(future);
        (frozen.Address.Reached, frozen.Address.Segment) = (future.Address.Reached, 0);
        future.Address.Reached = "discarded";
        HasLostDataInLatestEpoch = true;
        SwitchOn(frozen);
    }

    private void Join()
    {
        if (AnyLeader() is not { } leader || Machines.Length >= MostMachines) return;
        MemberId id = cluster.AddMember(isKnownToBeNew: false);
        trace.Event("join", id.Value, leader.Id.Value, 0);
        Change(leader, new SetMember(id, MemberKind.JoiningVoter, cluster.Find(id)!.Attributes));
    }

    private void Remove()
    {
        if (AnyLeader() is not { } leader) return;
        MemberId id = random.Pick(leader.Membership.Members).Id;
        trace.Event("remove", id.Value, leader.Id.Value, 0);
        bool isDead = id != leader.Id && random.OneIn(2);
        if (isDead) SwitchOff(Machines.First(machine => machine.Id == id));
        if (isDead) Guests?.Remove(id);
        Change(leader, new RemoveMember(id));
    }

    private static void Change(SimMember leader, MembershipStep step) =>
        leader.Put(new QueenInput.ChangeMembership(0, MembershipChange.Of(step)));

    private SimMember? AnyLeader()
    {
        SimMember[] leaders = [.. Machines.Where(machine => machine.IsLeader)];
        return leaders.Length == 0 ? null : random.Pick(leaders);
    }

    /// <summary>Mostly the other machines are off. Sometimes the owner only believes that.</summary>
    private void Recover()
    {
        SimMember survivor = random.Pick(Machines);
        SimMember[] dead = random.OneIn(4) ? [] : [.. Machines.Where(machine => machine != survivor)];
        foreach (SimMember machine in dead) SwitchOff(machine);
        StopQueen(survivor);
        TryRecover(survivor);
        SwitchOn(survivor);
    }

    private bool TryRecover(SimMember machine)
    {
        machine.Disk.Room = long.MaxValue / 2;
        try
        {
            QueenRecovery.KeepOnly(machine.Options with { Faults = FaultPoint.None }, machine.Clock.Read().Wall);
        }
        catch (QueenStartException)
        {
            return false;
        }
        trace.Event("recover", machine.Id.Value, 0, 0);
        Recoveries++;
        NoteEpoch(machine);
        return true;
    }

    private void NoteEpoch(SimMember recovered)
    {
        var roster = new Queen.Storage.Roster(recovered.Disk, SimDisk.MarkFile, recovered.Options.Cluster);
        ClusterEpoch epoch = roster.ReadOwn()?.Membership.Epoch ?? default;
        if (epoch > LatestEpoch) (LatestEpoch, HasLostDataInLatestEpoch) = (epoch, false);
    }

    private void SwitchOffSome()
    {
        foreach (SimMember machine in Some()) SwitchOff(machine);
    }

    private void SwitchOnSome()
    {
        bool isAll = random.OneIn(2);
        foreach (SimMember machine in Machines.Where(machine => _switchedOff.Contains(machine) && (isAll || random.OneIn(2))))
        {
            SwitchOn(machine);
        }
    }

    private void SwitchOff(SimMember machine)
    {
        StopQueen(machine);
        Guests?.SwitchOff(machine.Id);
    }

    private void StopQueen(SimMember machine)
    {
        machine.Crash();
        machine.IsRetired = true;
        _switchedOff.Add(machine);
    }

    private void SwitchOn(SimMember machine)
    {
        machine.IsRetired = false;
        _switchedOff.Remove(machine);
        machine.Start();
        Guests?.SwitchOn(machine.Id);
    }

    private sealed record Snapshots(Dictionary<MemberId, (string Name, SimFile File)[]> Files, IGuestSnapshots? Guests);
}
