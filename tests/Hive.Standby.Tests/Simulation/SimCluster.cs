using System.Numerics;

namespace Hive.Standby.Tests.Simulation;

/// <summary>A mistake in the shell around the planners, which the checks must find.</summary>
public enum Defect { None, NoFence, PartialCounts, NothingIsKept, RestoreIsTrusted }

/// <summary>One pod with two volumes on four nodes, under the real planners. The store is linearizable, and orders arrive late.</summary>
internal sealed class SimCluster
{
    private readonly Random _random;
    private readonly Defect _defect;
    private readonly List<(SimNode Node, int Volume, StandbyRecord Record)> _lateOrders = [];
    private LagWatch[] _watches = [];
    private FenceWatch _fences = new();
    private (VolumeGroup Group, StandbyRecord[] Read, bool HadSession)? _round;

    public SimCluster(Random random, Defect defect)
    {
        (_random, _defect) = (random, defect);
        Nodes = [.. "abcd".Select(name => new SimNode($"{name}", defect))];
        Array.ForEach(Nodes[0].Replicas, replica => replica.Folder = BigInteger.Zero);
        History.Add([.. Ledgers.Select(_ => StandbyRecord.New("a", StandbyStorage.UsualMaxLossSeconds, default(Time).AddSeconds(1)))]);
        ChangeLeader();
    }

    public long Now { get; private set; }

    public SimNode[] Nodes { get; }

    public WriteLedger[] Ledgers { get; } = [new(), new()];

    public List<StandbyRecord[]> History { get; } = [];

    public StandbyRecord[] Records => History[^1];

    /// <summary>The node of the pod in the store. Null while the pod waits.</summary>
    public SimNode? Placed { get; private set; }

    public bool IsIdle { get; set; }

    public void ChangeLeader()
    {
        _watches = [.. Ledgers.Select(_ => new LagWatch())];
        _fences = new FenceWatch();
        _round = null;
    }

    /// <summary>The queens are away for a restore, so all fenced pods stop.</summary>
    public void Restore(StandbyRecord[] saved)
    {
        History.Add([.. saved.Select(record => record with { IsUnconfirmed = _defect != Defect.RestoreIsTrusted, Accepted = null })]);
        Array.ForEach(Nodes, node => node.IsWriting = false);
        Placed = NodeOf(saved[0].Primary);
        _lateOrders.Clear();
        ChangeLeader();
    }

    public SimNode NodeOf(string name) => Nodes.First(node => node.Name == name);

    public void RunSecond()
    {
        Now++;
        Array.ForEach(Nodes, node => node.Tick(Now));
        Action[] actions =
        [
            Lead, Lead, DeliverLateOrder, Schedule,
            .. Nodes.SelectMany(node => new Action[] { () => RunPod(node), () => RunDrone(node), () => RunDrone(node) }),
        ];
        _random.Shuffle(actions);
        foreach (Action action in actions.Where(_ => _random.Next(5) > 0)) action();
        foreach ((int volume, WriteLedger ledger) in Ledgers.Index())
        {
            ledger.CheckKept(Nodes.Aggregate(BigInteger.Zero, (all, node) => all | node.Replicas[volume].Everything));
        }
    }

    private void Schedule()
    {
        SimNode primary = NodeOf(Records[0].Primary);
        bool isFree = Records.All(record => record is { Change: null, IsUnconfirmed: false } && record.Primary == primary.Name);
        if (isFree && primary.HasSession && !primary.Has(Fault.Cordoned)) Placed ??= primary;
    }

    private void RunPod(SimNode node)
    {
        if (node.IsWriting && !IsIdle && !node.Has(Fault.DiskFull))
        {
            foreach ((SimReplica replica, WriteLedger ledger) in node.Replicas.Zip(Ledgers)) replica.Files = ledger.Write(Now);
        }
        if (!node.ReachesQueens || !node.HasSession) return;

        bool mustStop = Placed != node || node.Has(Fault.Cordoned) || Records.Any(record => MustStop(record, node));
        if (mustStop && _random.Next(4) == 0)
        {
            (node.IsWriting, node.HoldsVolumes) = (false, false);
            if (Placed == node) Placed = null;
        }

        // A drone may also restart a pod of which it does not know yet that it was deleted.
        if (!node.IsWriting && (Placed == node || node.HoldsVolumes)) TryStart(node);
    }

    private static bool MustStop(StandbyRecord record, SimNode node) =>
        !record.IsUnconfirmed && (record.Change is not null || record.Primary != node.Name || (!record.IsStarted && node.HoldsVolumes));

    private void TryStart(SimNode node)
    {
        bool MayStart(SimReplica replica, StandbyRecord record) => record.ObstacleOn(node.Name) is null
            && replica.ReportAt(Now) is { IsServing: true } report && report.Record!.Epoch == record.Epoch;

        if (!node.Replicas.Zip(Records, MayStart).All(may => may)) return;
        BrokenPromiseException.Unless(!Nodes.Any(other => other.IsWriting), "two writers are in service");
        foreach ((SimReplica replica, WriteLedger ledger) in node.Replicas.Zip(Ledgers)) ledger.CheckStart(replica.Files);
        (node.IsWriting, node.HoldsVolumes) = (true, true);
    }

    private void RunDrone(SimNode node)
    {
        if (!node.HasDrone) return;
        foreach ((int volume, SimReplica replica) in node.Replicas.Index())
        {
            if (node.Has(Fault.DiskFull))
            {
                replica.Fail(node.HoldsVolumes);
                continue;
            }
            replica.Step(node.HoldsVolumes, node.Has(Fault.ShortOfRoom), Now);
            SimNode? peer = replica.Standby is { } name ? NodeOf(name) : null;
            bool isReached = peer is { HasDrone: true } && !peer.Has(Fault.DiskFull)
                && !peer.Has(Fault.CutFromDrones) && !node.Has(Fault.CutFromDrones);
            if (_random.Next(3) > 0) replica.Send(isReached ? peer!.Replicas[volume] : null);
        }
    }

    private void DeliverLateOrder()
    {
        if (_lateOrders.Count == 0) return;
        (SimNode node, int volume, StandbyRecord record) = _lateOrders[_random.Next(_lateOrders.Count)];
        if (node.HasDrone) node.Replicas[volume].Offer(record);
    }

    /// <summary>Asks the drones in one call, and decides in the next, so that the world can change in between.</summary>
    private void Lead()
    {
        if (_round is not var (group, read, hadSession))
        {
            VolumeGroup asked = Survey();
            _round = (asked, Records, NodeOf(asked.Primary.Name).HasSession);
            return;
        }
        _round = null;
        StandbyRecord[]? planned = PrimaryPlanner.Plan(group);
        if (planned is null || read != Records || hadSession != NodeOf(group.Primary.Name).HasSession) return;

        StandbyRecord[] next = [.. read];
        foreach ((VolumeStanding volume, StandbyRecord record) in group.Volumes.Zip(planned))
        {
            int at = volume.Name[0] - '0';
            next[at] = record;
            if (record.IsUnconfirmed || record.Epoch == volume.Record.Epoch) continue;
            bool isRollback = record.Primary == volume.Record.Primary;
            if (isRollback) Ledgers[at].GiveUp(BigInteger.MinusOne);
            if (isRollback || group.Accepted is not null) Ledgers[at].AllowLoss(long.MaxValue);
            if (record.Final is null) Ledgers[at].AllowLoss(record.MaxLossSeconds);
        }
        History.Add(next);
    }

    private VolumeGroup Survey()
    {
        NodeStanding[] nodes = [.. Nodes.Select(StandingOf)];
        bool isStranded = nodes.Any(node => node.Name == Placed?.Name && node.IsFenced && node.Name != Records[0].Primary);
        if (isStranded) Placed = null;

        VolumeStanding[] volumes = [.. Records.Select((record, at) => new VolumeStanding($"{at}", record, Ask(record, at), _watches[at]))];
        string primary = Records[_random.Next(Records.Length)].Primary;
        return new VolumeGroup([.. volumes.Where(volume => volume.Record.Primary == primary)], nodes, Now, Now)
        {
            HasPodOnPrimary = Placed?.Name == primary,
            HasWaitingPod = Placed is null,
        };
    }

    private NodeStanding StandingOf(SimNode node) => new(node.Name)
    {
        MayWrite = node.MayWrite,
        IsFenced = _defect == Defect.NoFence
            ? !node.HasSession
            : _fences.Observe(node.Name, node.ToObject(), node.HasSession, TimeSpan.FromSeconds(Now)),
        Suits = true,
        IsOpen = node.HasSession && !node.Has(Fault.Cordoned),
    };

    private Dictionary<string, ReplicaReport> Ask(StandbyRecord record, int volume)
    {
        Dictionary<string, ReplicaReport> reports = [];
        foreach (SimNode node in record.Nodes.Select(NodeOf))
        {
            if (_random.Next(50) == 0) _lateOrders.Add((node, volume, record));
            if (!node.ReachesQueens || node.Has(Fault.DeafToLeader)) continue;
            node.Replicas[volume].Offer(record);
            if (node.Replicas[volume].ReportAt(Now) is { } report) reports[node.Name] = report;
        }
        return reports;
    }
}
