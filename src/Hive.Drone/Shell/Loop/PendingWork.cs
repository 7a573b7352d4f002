using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>
/// Notices a hang of the work that runs beside the <see cref="DroneLoop"/>. It cancels nothing,
/// because an order that is given again could run beside the first one. Thread-safe.
/// </summary>
internal sealed class PendingWork
{
    private readonly Lock _gate = new();

    /// <summary>The oldest comes first.</summary>
    private readonly LinkedList<Entry> _entries = [];

    /// <summary>Counts checks instead of reading a clock, so that a pause of the process costs only one.</summary>
    private long _checks;

    /// <summary>Fails while any work is overdue.</summary>
    public BackgroundLoop Watch => BackgroundLoop.Every("pod-work", LoopLimits.CheckEvery, run =>
    {
        if (Check() is { } problem) run.Fail(problem);
        return Task.CompletedTask;
    });

    /// <summary>Registers work with the usual deadline of a step, until the result is disposed.</summary>
    public IDisposable Begin(string name) => Begin(() => name, LoopLimits.Deadline);

    /// <summary>Registers work until the result is disposed.</summary>
    public IDisposable Begin(Func<string> describe, TimeSpan deadline)
    {
        lock (_gate) return new Registration(this, _entries.AddLast(new Entry(describe, deadline, _checks)));
    }

    /// <summary>Counts one check, and describes the oldest overdue work. Returns null if there is none.</summary>
    public string? Check()
    {
        Entry? overdue;
        lock (_gate)
        {
            overdue = _entries.FirstOrDefault(IsOverdue);
            _checks++;
        }
        return overdue is null ? null : $"{overdue.Describe()} has not ended within {overdue.Deadline.TotalSeconds:0} s";
    }

    private bool IsOverdue(Entry entry) => (_checks - entry.FirstCheck) * LoopLimits.CheckEvery >= entry.Deadline;

    private sealed record Entry(Func<string> Describe, TimeSpan Deadline, long FirstCheck);

    private sealed class Registration(PendingWork owner, LinkedListNode<Entry> node) : IDisposable
    {
        public void Dispose()
        {
            lock (owner._gate) owner._entries.Remove(node);
        }
    }
}
