namespace Hive.Control;

/// <summary>
/// The keys of a look at the whole cluster. They enter the <see cref="WorkQueue"/> in portions, so
/// that a new change does not wait for thousands of keys that need nothing.
/// </summary>
internal sealed class Backlog
{
    private readonly HashSet<WorkItem> _known = [];
    private readonly Queue<WorkItem>[] _byPriority = [.. Enum.GetValues<Priority>().Select(_ => new Queue<WorkItem>())];

    public bool IsEmpty => _known.Count == 0;

    public void Add(in WorkItem item)
    {
        if (_known.Add(item)) _byPriority[(int)item.Priority].Enqueue(item);
    }

    /// <summary>Wakes at most this many keys, the most urgent first.</summary>
    public void Feed(WorkQueue queue, int most, LogTime now)
    {
        if (IsEmpty) return;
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
