using System.Collections.Immutable;

namespace Hive.Queen.Core;

/// <summary>The deadlines of all sessions during one term. All times are those of a <see cref="SessionClock"/>.</summary>
internal sealed class SessionTable(QueenMutant mutant = QueenMutant.None)
{
    private readonly SortedDictionary<LeaseId, Session> _sessions = [];
    private ImmutableSortedDictionary<LeaseId, long>? _stored;
    private TimeSpan _overloadedUntil;

    public bool IsEmpty => _sessions.Count == 0;

    /// <summary>
    /// Takes the sessions of the store. Those of the first call get their full time, because the last
    /// leader may just have renewed them.
    /// </summary>
    public void Follow(ImmutableSortedDictionary<LeaseId, long> stored, TimeSpan now)
    {
        if (ReferenceEquals(stored, _stored)) return;
        bool areInherited = _stored is null;
        _stored = stored;
        LeaseId[] ended = [.. _sessions.Keys.Where(lease => !stored.ContainsKey(lease))];
        foreach (LeaseId lease in ended) _sessions.Remove(lease);
        foreach ((LeaseId lease, long seconds) in stored)
        {
            if (_sessions.ContainsKey(lease)) continue;
            var life = TimeSpan.FromSeconds(seconds);
            TimeSpan first = areInherited ? life : life + SessionLimits.OpeningGrace;
            if (mutant == QueenMutant.NewLeaderShortensSessions) first /= 2;
            _sessions.Add(lease, new Session(life) { Heard = now, Deadline = now + first });
        }
        Invariant.Check(_sessions.Count == stored.Count);
    }

    /// <summary>Gives a session its full time. Returns false if it is unknown or has expired.</summary>
    public bool TryRenew(LeaseId lease, TimeSpan now)
    {
        if (!_sessions.TryGetValue(lease, out Session? session)) return false;
        if (session.HasExpired) return mutant == QueenMutant.ExpiredSessionIsRenewed;
        // An overload is not over while late sessions still come back.
        if (now < _overloadedUntil && session.IsLate(now)) _overloadedUntil = now + session.Life;
        session.Heard = now;
        session.WasRenewed = true;
        session.Deadline = now + session.Life;
        session.WasExtended = false;
        return true;
    }

    /// <summary>
    /// Gives all sessions their full time after an interruption. A session gets this once between two
    /// renewals, so that repeated interruptions do not keep a dead one for ever.
    /// </summary>
    public void Extend(TimeSpan now)
    {
        foreach (Session session in _sessions.Values)
        {
            TimeSpan full = now + session.Life;
            if (session.WasExtended || session.Deadline >= full) continue;
            session.Deadline = full;
            session.WasExtended = true;
        }
    }

    /// <summary>Returns the sessions that expire now. They cannot be renewed in this term any more.</summary>
    public List<LeaseId> Expire(TimeSpan now)
    {
        NoticeOverload(now);
        List<LeaseId> expired = [];
        foreach ((LeaseId lease, Session session) in _sessions)
        {
            if (session.HasExpired || session.Deadline > now) continue;
            bool isExcused = now < _overloadedUntil && now - session.Heard < SessionLimits.LongestExcuse;
            if (isExcused) continue;
            session.HasExpired = true;
            expired.Add(lease);
        }
        return expired;
    }

    public bool HasExpired(LeaseId lease) => _sessions.GetValueOrDefault(lease) is { HasExpired: true };

    /// <summary>
    /// If many sessions are late together, their renewals probably wait in the queens' own queues. Ending
    /// them would add to that load. After a power cut, by contrast, hardly any session is ever renewed.
    /// </summary>
    private void NoticeOverload(TimeSpan now)
    {
        if (_sessions.Count < SessionLimits.OverloadSessions) return;
        int late = 0, renewed = 0;
        TimeSpan shortest = TimeSpan.MaxValue;
        foreach (Session session in _sessions.Values)
        {
            if (session.WasRenewed) renewed++;
            if (session.HasExpired || !session.IsLate(now)) continue;
            late++;
            if (session.Life < shortest) shortest = session.Life;
        }
        if (late < SessionLimits.OverloadSessions || renewed < SessionLimits.OverloadSessions) return;
        if (late * 100 >= _sessions.Count * SessionLimits.OverloadPercent) _overloadedUntil = now + shortest;
    }

    private sealed class Session(TimeSpan life)
    {
        public TimeSpan Life { get; } = life;
        public TimeSpan Deadline { get; set; }
        public bool WasExtended { get; set; }
        public bool HasExpired { get; set; }
        public bool WasRenewed { get; set; }
        public TimeSpan Heard { get; set; }

        public bool IsLate(TimeSpan now) => now - Heard > Life / 2;
    }
}
