namespace Hive.Standby;

/// <summary>
/// Finds the snapshot of one volume from before each rollout in its namespace. It needs no clock: a
/// snapshot is older than a rollout if it was reported before a read of the store that lacks the rollout.
/// </summary>
public sealed class RolloutWatch
{
    private IReadOnlySet<string>? _templates;
    private SnapshotId? _reported, _certain;
    private long _from;
    private UndoPoint? _found;

    /// <summary>Call this after each linearizable read.</summary>
    /// <param name="templates">Identifies the pod template of each workload in the namespace.</param>
    public void Read(long revision, IReadOnlySet<string> templates)
    {
        if (_templates is null || !templates.IsSubsetOf(_templates))
        {
            if (_certain is not null) _found ??= new UndoPoint(_certain, _from, revision);
            _from = revision;
        }
        _templates = templates;
        _certain = _reported;
    }

    /// <param name="newest">The primary's newest snapshot. Null if the primary has not answered.</param>
    public void Reported(SnapshotId? newest) => _reported = newest ?? _reported;

    /// <summary>Returns the record with a point that it lacks, or null.</summary>
    public StandbyRecord? Complete(StandbyRecord record)
    {
        if (_found is null || record.IsUnconfirmed) return null;
        if (!record.UndoPoints.Contains(_found)) return Add(record.Next(), _found);
        _found = null;
        return null;
    }

    internal static StandbyRecord Add(StandbyRecord record, UndoPoint point) =>
        record with { UndoPoints = [.. record.UndoPoints.Append(point).TakeLast(StandbyLimits.UndoPoints)] };
}
