using System.Collections.Immutable;

namespace Hive.Control;

/// <summary>Puts keys into the queue, for one controller at a time.</summary>
internal sealed class WakeList(WorkQueue queue, ImmutableArray<IController> controllers, IView view, LogTime now) : IWakeList
{
    private int _place;

    /// <summary>Takes the keys in place of the queue, except those of lost nodes and those with a rank.</summary>
    public Backlog? Backlog { get; init; }

    public WakeList For(int place)
    {
        _place = place;
        return this;
    }

    /// <summary>The scheduler must know all waiting pods before it places one, and lost nodes cannot wait.</summary>
    public bool IsUrgent(in ObjectKey key) =>
        controllers[_place] is IBatchController || (controllers[_place].Priority == Priority.Liveness && key.Resource != Resources.Pods);

    public void Add(ObjectKey key)
    {
        var controller = controllers[_place];
        var rank = (controller as IBatchController)?.RankOf(view, key) ?? 0;
        var item = new WorkItem(controller.Priority, _place, key) { Rank = rank };
        if (Backlog is null || IsUrgent(key)) queue.Wake(item, now, now);
        else Backlog.Add(item);
    }
}
