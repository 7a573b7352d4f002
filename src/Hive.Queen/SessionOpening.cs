using Hive.Store;

namespace Hive.Queen;

/// <summary>Chooses how a session is opened at the cluster's format level.</summary>
public static class SessionOpening
{
    /// <summary>Returns the commands to propose in order. The last one has the result of the write.</summary>
    /// <param name="opensSessions">See <see cref="IQueen.OpensSessions"/>.</param>
    /// <param name="write">Attaches a key to the lease.</param>
    public static Command[] Commands(bool opensSessions, LeaseId lease, long seconds, Operation write) => opensSessions
        ? [new SessionOpenCommand(lease, seconds, write) { IsEssential = true }]
        : [new LeaseGrantCommand(lease, seconds) { IsEssential = true }, new MutateCommand(write) { IsEssential = true }];
}
