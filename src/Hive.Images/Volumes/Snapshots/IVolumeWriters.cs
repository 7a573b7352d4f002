namespace Hive.Images.Volumes.Snapshots;

/// <summary>The programs that write to the folders of a snapshot.</summary>
public interface IVolumeWriters
{
    /// <summary>Pauses the writers, runs the work, and lets them go on. The work's token ends at the limit of the pause.</summary>
    PauseResult Pause(Action<CancellationToken> work, CancellationToken cancellation);
}

/// <param name="Time">Zero if nothing was paused.</param>
/// <param name="Problem">Null if the work has ended within the pause. Otherwise the reason, and its remedy.</param>
public sealed record PauseResult(TimeSpan Time, string? Problem);
