namespace Hive.Standby;

/// <summary>The pod templates of the workloads in one namespace.</summary>
/// <param name="Each">Identifies each workload with its template.</param>
/// <param name="Hash">Identifies the whole set.</param>
public sealed record TemplateSet(IReadOnlySet<string> Each, string Hash);

/// <summary>
/// Finds the newest snapshot of one volume from before each rollout in its namespace. That is usually the
/// prepared one. A snapshot is older than a rollout if a later read of the store still lacks the rollout.
/// </summary>
public sealed class RolloutWatch
{
    private TemplateSet? _templates;

    /// <summary>Was reported after the last read, so it may be newer than a rollout that the next read shows.</summary>
    private SnapshotId? _reported;

    /// <summary>The newest snapshot that is older than the last read.</summary>
    private SnapshotId? _certain;
    private long _lastRollout;

    /// <summary>Stays until the record has it.</summary>
    private UndoPoint? _found;

    /// <summary>Each round calls this after its read of the store, then <see cref="Reported"/>, then <see cref="Complete"/>.</summary>
    public void Read(long revision, TemplateSet templates, PreparedSnapshot? prepared)
    {
        if (_templates is null)
        {
            bool hasMissedRollout = prepared is not null && prepared.Templates != templates.Hash;
            if (hasMissedRollout) _found = new UndoPoint(prepared!.Snapshot, prepared.Revision, revision);
            _lastRollout = revision;
        }
        else
        {
            if (prepared?.Templates == _templates.Hash) _certain = Newer(_certain, prepared.Snapshot);
            if (!templates.Each.IsSubsetOf(_templates.Each)) NoteRollout(revision);
        }
        _templates = templates;
        _certain = Newer(_certain, _reported);
    }

    /// <param name="newest">The primary's newest snapshot. Null if the primary has not answered.</param>
    public void Reported(SnapshotId? newest)
    {
        _reported = newest;
        if (newest is null || _certain is null) return;

        // A primary that went back no longer has that snapshot.
        bool wentBack = _certain.Order.CompareTo(newest.Order) > 0 || _certain.IsRivalOf(newest);
        if (wentBack) _certain = null;
    }

    /// <summary>Adds a missing undo point to the record, and removes a used preparation. Returns null for no change.</summary>
    public StandbyRecord? Complete(StandbyRecord record)
    {
        if (record.IsUnconfirmed) return null;
        if (_found is not null && record.UndoPoints.Contains(_found)) _found = null;
        bool isUsed = record.Prepared is { } prepared && prepared.Templates != _templates?.Hash;
        if (_found is null && !isUsed) return null;

        StandbyRecord next = record.Next() with { Prepared = isUsed ? null : record.Prepared };
        return _found is null ? next : Add(next, _found);
    }

    /// <summary>Rollouts displace no point of a rollback, which is the only copy of the undone writes.</summary>
    internal static StandbyRecord Add(StandbyRecord record, UndoPoint point)
    {
        UndoPoint[] all = [.. record.UndoPoints, point];
        IEnumerable<UndoPoint> ofSameKind = all.Where(one => IsOfRollout(one) == IsOfRollout(point));
        return record with { UndoPoints = [.. all.Except(ofSameKind.SkipLast(StandbyLimits.UndoPoints))] };
    }

    /// <summary>False for the point of a rollback, and for one whose revisions a restore has made void.</summary>
    internal static bool IsOfRollout(UndoPoint point) => point.Until > 0;

    private static SnapshotId? Newer(SnapshotId? one, SnapshotId? other) => new[] { one, other }.MaxBy(snapshot => snapshot?.Order);

    private void NoteRollout(long revision)
    {
        if (_certain is not null) _found ??= new UndoPoint(_certain, _lastRollout, revision);
        _lastRollout = revision;
    }
}
