namespace Hive.Standby;

/// <summary>The last reports of one drone. An idle volume is in no call, and its report holds until the drone sends another.</summary>
public sealed class KnownReports
{
    /// <summary>A node without such a volume is only asked whether it could hold one.</summary>
    private const int EmptyNodeSeconds = 30;

    private readonly Dictionary<string, ReplicaReport> _reports = [];
    private readonly Dictionary<string, ReplicaOrder> _orders = [];
    private TimeSpan? _askedAt;

    /// <summary>Null if the last call has failed.</summary>
    public ReplicaAnswer? Answer { get; private set; }

    /// <summary>True if the drone knows this order, and has nothing to do for it.</summary>
    public bool IsIdle(ReplicaOrder order)
    {
        if (_reports.GetValueOrDefault(order.Folder) is not { IsIdle: true } report) return false;
        ReplicaOrder? given = _orders.GetValueOrDefault(order.Folder);
        return report.Record?.Serial == order.Record.Serial && given?.Bytes == order.Bytes && given.Peer == order.Peer;
    }

    /// <summary>True if the drone must be called although it has no orders.</summary>
    public bool IsDue(TimeSpan now)
    {
        int period = _reports.Count > 0 ? StandbyLimits.HeartbeatSeconds : EmptyNodeSeconds;
        return _askedAt is not { } last || (now - last).TotalSeconds >= period;
    }

    /// <param name="idle">The folders of the node's volumes that had no order in this call.</param>
    /// <param name="answer">Null if the drone has not answered.</param>
    public void Note(ReplicaOrder[] orders, IReadOnlySet<string> idle, ReplicaAnswer? answer, TimeSpan askedAt)
    {
        bool isSameProcess = answer is not null && answer.Process == Answer?.Process;
        foreach (string folder in _orders.Keys.Where(folder => !isSameProcess || !idle.Contains(folder)))
        {
            _orders.Remove(folder);
            _reports.Remove(folder);
        }
        foreach (ReplicaOrder order in orders) _orders[order.Folder] = order;
        foreach (string folder in _orders.Keys)
        {
            if (answer?.Replicas.GetValueOrDefault(folder) is { } report) _reports[folder] = report;
        }
        Answer = answer;
        _askedAt = askedAt;
    }

    /// <summary>Returns null if the drone has not reported on the volume.</summary>
    public ReplicaReport? Find(string folder, TimeSpan now)
    {
        ReplicaReport? report = _reports.GetValueOrDefault(folder);
        if (report is not { IsIdle: true, IsServing: true }) return report;

        // Writes may have begun right after the last call.
        long age = (long)(now - _askedAt!.Value).TotalSeconds;
        return report with { LagSeconds = StandbyLimits.IdleLagSeconds + age };
    }
}
