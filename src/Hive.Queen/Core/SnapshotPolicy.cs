using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>Decides when a snapshot is taken, and how much of the log may then be removed.</summary>
internal sealed class SnapshotPolicy(QueenLimits limits, LogView log)
{
    /// <summary>Marks in the log that was applied, this many for the bytes that trail.</summary>
    private const int MarksInTrail = 16;

    private readonly Queue<(LogIndex Index, long At)> _marks = new();
    private long _allBytes;
    private long _marked;
    private long _bytes;
    private LogIndex _applied = log.Snapshot.Index;
    private bool _underWay;
    private LogIndex? _captured;
    private LogIndex? _compactThrough;

    public void Applied(LogIndex index, long bytes)
    {
        _applied = index;
        _bytes += bytes;
        _allBytes += bytes;
        if (_allBytes - _marked < limits.TrailingBytes / MarksInTrail) return;
        _marked = _allBytes;
        _marks.Enqueue((index, _allBytes));
    }

    /// <summary>Returns true once when the state should be captured.</summary>
    public bool TakeOrder()
    {
        if (_underWay || _applied <= log.Snapshot.Index) return false;
        if (_bytes < limits.SnapshotBytes && (long)(_applied - log.Snapshot.Index) < limits.SnapshotEntries) return false;
        _underWay = true;
        _bytes = 0;
        return true;
    }

    public void Captured(LogIndex index) => _captured = index;

    /// <summary>Returns the index of the captured state once, when it should be written.</summary>
    public LogIndex? TakeCaptured()
    {
        LogIndex? captured = _captured;
        _captured = null;
        if (captured is not { } index || index > log.Snapshot.Index) return captured;
        // A snapshot from the leader is newer than the captured state.
        _underWay = false;
        return null;
    }

    public void Taken(SnapshotMetadata? snapshot)
    {
        _underWay = false;
        // A snapshot that arrived from the leader in the meantime may be newer than this one.
        if (snapshot is null || snapshot.Index <= log.Snapshot.Index) return;
        log.Taken(snapshot);
        ulong trailing = (ulong)limits.TrailingEntries;
        LogIndex through = snapshot.Index.Value <= trailing ? LogIndex.Zero : snapshot.Index - trailing;
        while (_marks.TryPeek(out var mark) && mark.Index <= snapshot.Index && _allBytes - mark.At >= limits.TrailingBytes)
        {
            if (mark.Index > through) through = mark.Index;
            _marks.Dequeue();
        }
        if (through > LogIndex.Zero && through >= log.FirstIndex) _compactThrough = through;
    }

    /// <summary>A received snapshot replaced the state.</summary>
    public void Restart()
    {
        _bytes = 0;
        _marks.Clear();
        _applied = log.Snapshot.Index;
        _compactThrough = null;
    }

    public LogIndex? TakeCompaction()
    {
        LogIndex? through = _compactThrough;
        _compactThrough = null;
        // A snapshot from the leader may have replaced the log in the same round.
        return through >= log.FirstIndex ? through : null;
    }
}
