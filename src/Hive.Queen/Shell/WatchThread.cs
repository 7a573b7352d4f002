using Hive.Store;

namespace Hive.Queen.Shell;

/// <summary>
/// Notifies watchers on its own thread. With ten thousand watchers, the apply thread would
/// otherwise delay the next entry.
/// </summary>
internal sealed class WatchThread
{
    private readonly WatchHub _hub;
    private readonly Inbox<bool> _inbox = new();

    public WatchThread(WatchHub hub)
    {
        _hub = hub;
        hub.WakeRequested = () => _inbox.Put(true);
    }

    public void Close() => _inbox.Close();

    /// <param name="look">Called at least once in each <paramref name="period"/>.</param>
    public void Run(TimeSpan period, Action look)
    {
        while (_inbox.Take(period, out _))
        {
            _inbox.Release();
            _hub.WakeReady();
            look();
        }
    }
}
