namespace Hive.Standby.Tests.Simulation;

internal enum Fault { PowerOff, CutFromQueens, CutFromDrones, DeafToLeader, DiskFull, ShortOfRoom, Cordoned, DroneAbsent }

/// <summary>A machine with its session, its pod and its replicas. Times are seconds.</summary>
internal sealed class SimNode(string name, Defect defect)
{
    public const int Volumes = 2;
    private const int SessionSeconds = 4;

    private readonly Dictionary<Fault, long> _faultsUntil = [];
    private long _now, _renewedAt;
    private bool _hasAnnouncedAbsence;

    public string Name => name;

    public SimReplica[] Replicas { get; private set; } = NewDisk(name, defect);

    public bool HoldsVolumes { get; set; }

    public bool IsWriting { get; set; }

    public bool HasDrone => !Has(Fault.PowerOff) && !Has(Fault.DroneAbsent);

    public bool ReachesQueens => HasDrone && !Has(Fault.CutFromQueens);

    public bool HasSession => _now - _renewedAt < SessionSeconds;

    public bool MayWrite => HasSession || _hasAnnouncedAbsence;

    public bool Has(Fault fault) => _faultsUntil.GetValueOrDefault(fault) > _now;

    public void Suffer(Fault fault, int seconds)
    {
        if (fault == Fault.DroneAbsent && ReachesQueens && HasSession) _hasAnnouncedAbsence = true;
        _faultsUntil[fault] = _now + seconds;
        if (fault == Fault.PowerOff) IsWriting = false;
        if (!HasDrone) Array.ForEach(Replicas, replica => replica.LoseMemory());
    }

    public void Heal() => _faultsUntil.Clear();

    public void LoseDisk()
    {
        Suffer(Fault.PowerOff, 3);
        Replicas = NewDisk(name, defect);
        HoldsVolumes = false;
    }

    /// <summary>The pod is killed at the last moment that fencing allows.</summary>
    public void Tick(long now)
    {
        _now = now;
        long life = SessionSeconds + FenceWatch.KillSeconds + (_hasAnnouncedAbsence ? NodeAbsence.Seconds : 0);
        if (now - _renewedAt >= life) IsWriting = false;
        if (ReachesQueens) (_renewedAt, _hasAnnouncedAbsence) = (now, false);
    }

    public Node ToObject()
    {
        var ready = new NodeCondition
        {
            Type = NodeConditionType.Ready,
            Status = HasSession ? ConditionStatus.True : ConditionStatus.Unknown,
            LastTransitionTime = default(Time).AddSeconds(_renewedAt),
        };
        return new Node
        {
            Metadata = new() { Annotations = _hasAnnouncedAbsence ? StringMap.Of((NodeAbsence.Annotation, "")) : StringMap.Empty },
            Spec = new() { Taints = HasSession ? [] : [new() { Key = "node.kubernetes.io/unreachable", Effect = TaintEffect.NoExecute }] },
            Status = new() { Conditions = [ready] },
        };
    }

    private static SimReplica[] NewDisk(string name, Defect defect) =>
        [.. Enumerable.Range(0, Volumes).Select(_ => new SimReplica(name, defect))];
}
