namespace Hive.Standby.Tests.Simulation;

/// <summary>Seeded faults and commands. When they have ended, the pod must run with a current standby, and the log must rest.</summary>
internal sealed class SimRun
{
    private const int FaultySeconds = 500, CalmSeconds = 200;

    private readonly Random _random;
    private bool _hasLostDisk;

    public SimRun(int seed, Defect defect)
    {
        _random = new Random(seed);
        Cluster = new SimCluster(_random, defect);
    }

    public SimCluster Cluster { get; }

    private bool IsWell => Cluster.Placed is { IsWriting: true }
        && Cluster.Records.All(record => record is { HasCopy: true, LateSince: null, Problem: null, Change: null, Retired: [] });

    /// <summary>Returns the broken promise, or null.</summary>
    public string? Run()
    {
        try
        {
            int pace = _random.Next(5, 40);
            while (Cluster.Now < FaultySeconds)
            {
                Cluster.RunSecond();
                if (Cluster.Now > 10 && _random.Next(pace) == 0) Disturb();
            }
            Recover();
            return null;
        }
        catch (BrokenPromiseException broken)
        {
            return broken.Message;
        }
    }

    private void Recover()
    {
        Array.ForEach(Cluster.Nodes, node => node.Heal());
        int restingSeconds = 0;
        while (restingSeconds < 30 && Cluster.Now < FaultySeconds + CalmSeconds)
        {
            StandbyRecord[] before = Cluster.Records;
            Cluster.RunSecond();
            if (Cluster.Now % 40 == 0) FollowAdvice();
            restingSeconds = IsWell && Cluster.Records == before ? restingSeconds + 1 : 0;
        }
        bool needsBackup = _hasLostDisk && Cluster.Records.Any(record => record.Problem is { StopsPods: true, Offer: null });
        BrokenPromiseException.Unless(restingSeconds == 30 || needsBackup, "the volumes do not recover");
    }

    private void Disturb()
    {
        StandbyRecord record = Cluster.Records[0];
        SimNode any = Cluster.Nodes[_random.Next(Cluster.Nodes.Length)];
        SimNode node = Cluster.NodeOf(_random.GetItems<string?>([record.Primary, record.Standby, any.Name], 1)[0] ?? any.Name);
        bool isSettled = record.ObstacleOn(record.Primary) is null;
        switch (_random.Next(20))
        {
            case 0: Cluster.ChangeLeader(); break;
            case 1: Cluster.Restore(Cluster.History[_random.Next(Cluster.History.Count)]); break;
            case 2: Cluster.IsIdle = !Cluster.IsIdle; break;
            case 3: FollowAdvice(); break;
            case 4 when !_hasLostDisk && Cluster.Records.All(one => one.IsStarted): LoseDisk(node); break;
            case 5 or 6 when isSettled: Write(0, record with { Target = any.Name }); break;
            case 7 when isSettled: RollBack(record); break;
            default:
                int seconds = _random.Next(1, _random.GetItems<int>([10, 30, 30, 250], 1)[0]);
                node.Suffer(_random.GetItems(Enum.GetValues<Fault>(), 1)[0], seconds);
                break;
        }
    }

    private void LoseDisk(SimNode node)
    {
        _hasLostDisk = true;
        foreach ((SimReplica replica, WriteLedger ledger) in node.Replicas.Zip(Cluster.Ledgers)) ledger.GiveUp(replica.Everything);
        node.LoseDisk();
    }

    private void RollBack(StandbyRecord record)
    {
        if (Cluster.NodeOf(record.Primary).Replicas[0].ReportAt(Cluster.Now)?.Snapshots is not [.., var goal, _]) return;
        Write(0, record.Next() with { Change = new(StandbyChangeKind.Rollback, Snapshot: goal) });
    }

    /// <summary>Accepts an offered copy. Volumes that a restore has left on two nodes are brought together.</summary>
    private void FollowAdvice()
    {
        foreach ((int volume, StandbyRecord record) in Cluster.Records.Index())
        {
            // A user who skips the confirmation gives up the promises that are checked here, so this one first waits for all nodes.
            if (record.Problem?.Offer is not { } node || (record.IsUnconfirmed && Cluster.Now < FaultySeconds)) continue;
            Write(volume, record with { Accepted = node });
            if (record.IsUnconfirmed) Cluster.Ledgers[volume].AllowLoss(long.MaxValue);
        }
        if (Cluster.Records is [var first, var second] && first.Primary != second.Primary && second.ObstacleOn(second.Primary) is null)
        {
            Write(1, second with { Target = first.Primary });
        }
    }

    private void Write(int volume, StandbyRecord record) =>
        Cluster.History.Add([.. Cluster.Records.Select((other, at) => at == volume ? record : other)]);
}
