using Hive.Drone.Contracts;

namespace Hive.Drone.Runtimes;

/// <summary>The session's deadline as the shims of fenced pods read it.</summary>
internal interface IDeadlineFile
{
    /// <inheritdoc cref="DeadlineFile.Write"/>
    void Write(HostTime deadline);

    /// <inheritdoc cref="DeadlineFile.Shorten"/>
    void Shorten(HostTime deadline);
}
