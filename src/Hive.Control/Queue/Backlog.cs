namespace Hive.Control;

/// <summary>
/// A look at the whole cluster: first the objects that controllers must still see, then the keys that these
/// have woken. Both come in portions, so that a new change does not wait for thousands that need nothing.
/// </summary>
internal sealed class Backlog
{
    private readonly HashSet<WorkItem> _known = [];
    private readonly Queue<WorkItem>[] _byPriority = [.. Enum.GetValues<Priority>().Select(_ => new Queue<WorkItem>())];
    private Queue<ObjectKey> _unseen = [];

    public bool IsEmpty => _unseen.Count == 0 && _known.Count == 0;

    public void Begin(IEnumerable<ObjectKey> objects) => _unseen = new(objects);

    public bool TryTakeUnseen(out ObjectKey key)
    {
        if (!_unseen.TryDequeue(out key)) return false;
        if (_unseen.Count == 0) _unseen = [];
        return true;
    }

    public void Add(in WorkItem item)
    {
        if (_known.Add(item)) _byPriority[(int)item.Priority].Enqueue(item);
    }

    /// <summary>Wakes at most this many keys, the most urgent first.</summary>
    public void Feed(WorkQueue queue, int most, LogTime now)
    {
        // Many objects wake the same key, which should run only once.
        if (IsEmpty || _unseen.Count > 0) return;
        foreach (Queue<WorkItem> items in _byPriority)
        {
            for (; most > 0 && items.TryDequeue(out WorkItem item); most--)
            {
                _known.Remove(item);
                queue.Wake(item, now, now);
            }
            if (items.Count == 0) items.TrimExcess();
        }
        if (IsEmpty) _known.TrimExcess();
    }
}
