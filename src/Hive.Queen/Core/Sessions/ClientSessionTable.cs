using System.Collections.Immutable;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// The deadlines of client sessions during one term. All times are those of a <see cref="SessionClock"/>.
/// Unlike <see cref="SessionTable"/>, it gives no extra time, and no step after the first looks at all sessions.
/// </summary>
internal sealed class ClientSessionTable
{
    private readonly Dictionary<LeaseId, (ClientSession Stored, TimeSpan Deadline)> _sessions = [];

    /// <summary>The sessions that have not expired.</summary>
    private readonly SortedSet<(TimeSpan Deadline, long Lease)> _running = [];
    private readonly QueenMutant _mutant;

    /// <param name="inherited">They get their full time, because the last leader may just have renewed them.</param>
    public ClientSessionTable(ImmutableSortedDictionary<LeaseId, ClientSession> inherited, QueenMutant mutant = QueenMutant.None)
    {
        _mutant = mutant;
        foreach ((LeaseId lease, ClientSession session) in inherited)
        {
            TimeSpan start = mutant == QueenMutant.NewLeaderShortensLeases ? -TimeSpan.FromSeconds(session.Seconds) / 2 : TimeSpan.Zero;
            Start(lease, session, start);
        }
    }

    public bool IsEmpty => _sessions.Count == 0;

    public void Follow(StoredSessions stored, TimeSpan now)
    {
        foreach (LeaseId lease in stored.ChangedOfClients)
        {
            if (_sessions.Remove(lease, out var before)) _running.Remove((before.Deadline, lease.Value));
            if (stored.OfClients.TryGetValue(lease, out ClientSession session)) Start(lease, session, now);
        }
        Invariant.Check(_sessions.Count == stored.OfClients.Count);
    }

    /// <summary>Returns null if the session is unknown.</summary>
    public TimeSpan? TimeLeft(LeaseId lease, TimeSpan now)
    {
        if (!_sessions.TryGetValue(lease, out var session)) return null;
        return session.Deadline > now ? session.Deadline - now : TimeSpan.Zero;
    }

    /// <summary>Gives a session its full time. Returns false if it is unknown or has expired.</summary>
    public bool TryRenew(LeaseId lease, TimeSpan now)
    {
        if (!_sessions.TryGetValue(lease, out var session)) return false;
        bool wasRunning = _running.Remove((session.Deadline, lease.Value));
        if (!wasRunning && _mutant != QueenMutant.ExpiredLeaseIsRenewed) return false;
        Start(lease, session.Stored, now);
        return true;
    }

    /// <summary>Takes one session whose time is over. It cannot be renewed in this term any more.</summary>
    public ClientSessionEndCommand? TakeExpired(TimeSpan now)
    {
        if (_running.Count == 0 || _running.Min.Deadline > now) return null;
        var lease = new LeaseId(_running.Min.Lease);
        _running.Remove(_running.Min);
        return new ClientSessionEndCommand(lease, _sessions[lease].Stored.Opened);
    }

    public bool Has(LeaseId lease, LogIndex opened) => _sessions.TryGetValue(lease, out var session) && session.Stored.Opened == opened;

    private void Start(LeaseId lease, ClientSession session, TimeSpan now)
    {
        TimeSpan deadline = now + TimeSpan.FromSeconds(session.Seconds);
        _sessions[lease] = (session, deadline);
        _running.Add((deadline, lease.Value));
    }
}
