using Hive.Drone.Contracts;

namespace Hive.Drone.Shell;

/// <summary>Knows which containers are frozen. It keeps probes, hooks and other freezes away from them.</summary>
internal sealed class ContainerPauses
{
    private const int MostRemembered = 1000;

    /// <summary>The end of the last pause, by the container's id.</summary>
    private readonly Dictionary<string, Task> _last = new(StringComparer.Ordinal);

    /// <summary>Blocks until no other pause has one of the containers, and then runs this one.</summary>
    public T Run<T>(IReadOnlyCollection<string> ids, Func<T> pause, CancellationToken cancellation)
    {
        var end = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (TryBegin(ids, end.Task) is { } other) other.Wait(cancellation);
        try
        {
            return pause();
        }
        finally
        {
            end.SetResult();
        }
    }

    /// <summary>Completes when the container's present pause is over.</summary>
    public Task EndOf(string id)
    {
        lock (_last) return _last.GetValueOrDefault(id, Task.CompletedTask);
    }

    /// <summary>Runs a probe between pauses. It is repeated if it fails while a pause begins.</summary>
    public async Task<OrderOutcome> ProbeAsync(string id, Func<Task<OrderOutcome>> probe, CancellationToken cancellation)
    {
        while (true)
        {
            Task before = EndOf(id);
            await before.WaitAsync(cancellation);
            OrderOutcome outcome = await probe();
            if (outcome.Result == OrderResult.Done || EndOf(id) == before) return outcome;
        }
    }

    /// <summary>Returns the pause that stands in the way, or null.</summary>
    private Task? TryBegin(IReadOnlyCollection<string> ids, Task end)
    {
        lock (_last)
        {
            if (ids.Select(EndOf).FirstOrDefault(other => !other.IsCompleted) is { } running) return running;
            if (_last.Count > MostRemembered && _last.Values.All(other => other.IsCompleted)) _last.Clear();
            foreach (string id in ids) _last[id] = end;
            return null;
        }
    }
}
