using Hive.Store;

namespace Hive.Queen;

/// <summary>Decides how a client's lease begins.</summary>
public static class LeaseGranting
{
    /// <summary>
    /// A longer lease has time for a first renewal through the log, which makes it a session. If it is
    /// never renewed, as those of events, log time ends it, and a new leader does not begin its time again.
    /// </summary>
    public const long LongestSessionSeconds = 120;

    /// <param name="opensSessions">See <see cref="IQueen.OpensClientSessions"/>.</param>
    public static LeaseGrantCommand Command(bool opensSessions, LeaseId lease, long seconds) =>
        new(lease, seconds) { IsClientSession = opensSessions && seconds <= LongestSessionSeconds };
}
