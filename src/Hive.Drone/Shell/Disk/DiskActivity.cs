using Hive.Drone.Usage;

namespace Hive.Drone.Shell;

/// <summary>Shows how the disk treats one writer. The writer calls <see cref="Try"/>. Another thread calls <see cref="Look"/>.</summary>
internal sealed class DiskActivity(string folder)
{
    /// <summary>ENOSPC and EDQUOT, which .NET gives as the <c>HResult</c>.</summary>
    private const int NoSpace = 28, NoQuota = 122;

    /// <summary>Counts beginnings and ends of writes, so it is odd during a write.</summary>
    private long _steps;
    private long _seenSteps;
    private long _sightings;
    private volatile NodeFault? _failure;

    /// <summary>Returns null if the write has succeeded, otherwise the error.</summary>
    public string? Try(Action write)
    {
        Interlocked.Increment(ref _steps);
        try
        {
            write();
            _failure = null;
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _failure = failure.HResult is NoSpace or NoQuota
                ? new NodeFault(NodeFault.DiskFull, $"the disk of {folder} is full")
                : new NodeFault(NodeFault.DiskNotWritable, $"the drone cannot write to its disk: {failure.Message}");
            return failure.Message;
        }
        finally
        {
            Interlocked.Increment(ref _steps);
        }
    }

    /// <summary>Returns the fault of the last write, or null. Counts looks instead of time, so that a paused process is no stall.</summary>
    /// <param name="patience">A write has stalled when this number of looks have seen it.</param>
    public NodeFault? Look(long patience)
    {
        long steps = Interlocked.Read(ref _steps);
        _sightings = steps == _seenSteps ? _sightings + 1 : 1;
        _seenSteps = steps;
        return long.IsOddInteger(steps) && _sightings >= patience
            ? new NodeFault(NodeFault.DiskStalled, $"the disk of {folder} does not finish a write")
            : _failure;
    }
}
