using Hive.Raft;

namespace Hive.Queen.Peers;

/// <summary>
/// The open links, one set for each other member. The loop opens and closes them when the
/// membership changes. A connection from an unknown member also opens them, on its own thread. One
/// lock protects all changes, so <see cref="All"/> and <see cref="Find"/> always agree after a
/// change.
/// </summary>
/// <typeparam name="T">The links to one member.</typeparam>
/// <param name="open">Opens the links to a member at an address. Must not block.</param>
/// <param name="close">Starts to close them. Must not block.</param>
internal sealed class PeerTable<T>(Func<MemberId, string, T> open, Action<T> close)
    where T : class
{
    private readonly Lock _gate = new();
    private readonly Dictionary<MemberId, (string Address, T Links)> _open = [];
    private volatile T[] _all = [];
    private bool _isClosed;

    /// <summary>All links, as of the last change.</summary>
    public T[] All => _all;

    /// <summary>The links to a member, or null.</summary>
    public T? Find(MemberId member)
    {
        lock (_gate) return _open.TryGetValue(member, out var found) ? found.Links : null;
    }

    /// <summary>The members with open links.</summary>
    public MemberId[] Members()
    {
        lock (_gate) return [.. _open.Keys];
    }

    /// <summary>
    /// Connects to a member at this address and closes links to its other addresses. Does nothing
    /// after <see cref="CloseAll"/>.
    /// </summary>
    public void Connect(MemberId member, string address) => Connect(member, address, moves: true);

    /// <summary>Opens links to a member, unless there are links to any of its addresses.</summary>
    public void ConnectIfUnknown(MemberId member, string address) => Connect(member, address, moves: false);

    /// <summary>Closes the links to a member, if there are any.</summary>
    public void Close(MemberId member)
    {
        lock (_gate)
        {
            if (!_open.Remove(member, out var gone)) return;
            Publish();
            close(gone.Links);
        }
    }

    /// <summary>Closes all links. No new ones are opened afterwards.</summary>
    public void CloseAll()
    {
        lock (_gate)
        {
            _isClosed = true;
            foreach (var (_, links) in _open.Values) close(links);
            _open.Clear();
            Publish();
        }
    }

    private void Connect(MemberId member, string address, bool moves)
    {
        lock (_gate)
        {
            if (_isClosed) return;
            if (_open.TryGetValue(member, out var known))
            {
                if (!moves || known.Address == address) return;
                close(known.Links);
            }
            _open[member] = (address, open(member, address));
            Publish();
        }
    }

    private void Publish() => _all = [.. _open.Values.Select(p => p.Links)];
}
