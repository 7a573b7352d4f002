namespace Hive.Queen.Core;

/// <summary>The times and sizes by which queens keep sessions.</summary>
internal static class SessionLimits
{
    /// <summary>The leader looks for expired sessions this often.</summary>
    public static readonly TimeSpan SweepEvery = TimeSpan.FromMilliseconds(100);

    /// <summary>A longer time between two readings of the clock is a pause of the leader.</summary>
    public static readonly TimeSpan LongestStep = TimeSpan.FromMilliseconds(200);

    /// <summary>A follower is out of contact when it has missed this number of heartbeats.</summary>
    public const int MissedHeartbeats = 6;

    /// <summary>After an interruption of this length, callers may need new connections.</summary>
    public static readonly TimeSpan LongInterruption = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The additional time for the first renewal. The owner learns of its session only when its own
    /// member has stored and applied the entry.
    /// </summary>
    public static readonly TimeSpan OpeningGrace = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The longest pause of a log with sessions. Only entries carry log time to the next leader, and
    /// the timeline takes a pause of five seconds for a lost majority.
    /// </summary>
    public static readonly TimeSpan LongestLogPause = TimeSpan.FromSeconds(3.5);

    /// <summary>Late sessions point to overloaded queens if they are at least this number, and this percentage.</summary>
    public const int OverloadSessions = 20, OverloadPercent = 10;

    /// <summary>The longest silence that an overload excuses. Kubernetes waits as long for every node.</summary>
    public static readonly TimeSpan LongestExcuse = TimeSpan.FromSeconds(50);

    /// <summary>The maximum number of proposals that end client sessions at one time. Each delays the writes behind it.</summary>
    public const int EndsInFlight = 1024;

    /// <summary>The maximum number of requests that wait for the leader's store. Members repeat the others.</summary>
    public const int RequestsAwaitingStore = 4096;

    /// <summary>A member forwards at most one new batch of renewals in this time.</summary>
    public static readonly TimeSpan BatchEvery = TimeSpan.FromMilliseconds(20);
}
