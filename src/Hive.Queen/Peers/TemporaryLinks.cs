namespace Hive.Queen.Peers;

/// <summary>
/// Links to addresses that this member's membership does not have. They open with their first
/// message, and close when they are idle. Thread-safe.
/// </summary>
/// <typeparam name="T">The links to one member at one address.</typeparam>
/// <param name="open">Opens the links. Must not block.</param>
/// <param name="close">Starts to close them. Must not block.</param>
internal sealed class TemporaryLinks<T>(Func<MemberId, string, T> open, Action<T> close, TimeSpan idleLimit, TimeProvider time)
    where T : class
{
    /// <summary>Enough for every member to move at once.</summary>
    private const int MaxAddresses = Raft.Membership.MaxMembers;

    private readonly Lock _gate = new();
    private readonly Dictionary<(MemberId, string), (T Links, long UsedAt)> _open = [];
    private volatile T[] _all = [];
    private bool _isClosed;

    public T[] All => _all;

    /// <summary>Finds or opens the links. Returns null if too many are open, and after <see cref="CloseAll"/>.</summary>
    public T? Use(MemberId member, string address)
    {
        lock (_gate)
        {
            if (!_open.TryGetValue((member, address), out (T Links, long UsedAt) known))
            {
                if (_isClosed || _open.Count == MaxAddresses) return null;
                known.Links = open(member, address);
                _all = [.. _all, known.Links];
            }
            _open[(member, address)] = (known.Links, time.GetTimestamp());
            return known.Links;
        }
    }

    public void CloseIdle()
    {
        if (_all.Length == 0) return;
        lock (_gate) CloseUnusedFor(idleLimit);
    }

    public void CloseAll()
    {
        lock (_gate)
        {
            _isClosed = true;
            CloseUnusedFor(TimeSpan.Zero);
        }
    }

    private void CloseUnusedFor(TimeSpan limit)
    {
        foreach (((MemberId, string) key, (T links, long usedAt)) in _open)
        {
            if (time.GetElapsedTime(usedAt) < limit) continue;
            _open.Remove(key);
            _all = [.. _open.Values.Select(entry => entry.Links)];
            close(links);
        }
    }
}
