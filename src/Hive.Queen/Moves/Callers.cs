namespace Hive.Queen.Moves;

/// <summary>A machine that sends messages in the name of a member. Times are in ticks.</summary>
/// <param name="Origin">Where it says that it listens.</param>
internal sealed record Caller(MemberId Member, string Origin, long FirstHeard)
{
    public long LastHeard { get; set; }

    /// <summary>Its last heartbeat, or its last answer to one. Only the machine that counts as the member sends these.</summary>
    public long? LastCounted { get; set; }

    /// <summary>The plan to which it last consented, and when.</summary>
    public (ulong Plan, long Tick) Consent { get; set; }

    /// <summary>When it last objected to a plan.</summary>
    public long LastObjection { get; set; }
}

/// <summary>The machines that have called this member lately. No vote depends on them.</summary>
internal sealed class Callers
{
    private readonly List<Caller> _all = [];

    public IReadOnlyList<Caller> All => _all;

    public IEnumerable<Caller> Of(MemberId member) => _all.Where(caller => caller.Member == member);

    public Caller Hear(MemberId member, string origin, long now)
    {
        Caller? caller = Find(member, origin);
        if (caller is null)
        {
            caller = new Caller(member, origin, now);
            _all.Add(caller);
        }
        caller.LastHeard = now;
        return caller;
    }

    public Caller? Find(MemberId member, string origin)
    {
        foreach (Caller caller in _all)
        {
            if (caller.Member == member && caller.Origin == origin) return caller;
        }
        return null;
    }

    public void ForgetSilentSince(long tick) => _all.RemoveAll(caller => caller.LastHeard < tick);
}
