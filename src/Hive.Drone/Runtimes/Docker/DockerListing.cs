using Docker.DotNet.Models;
using Hive.Drone.Contracts;

namespace Hive.Drone.Runtimes.Docker;

/// <summary>The part of a listed container that the observer needs.</summary>
internal sealed record ListedContainer(string Id, string State, IDictionary<string, string> Labels);

/// <summary>
/// Lists a node's containers, and asks the engine only about those that can have changed. A whole list
/// takes the engine a fifth of a second for a thousand containers, and finished pods leave that many.
/// </summary>
/// <param name="ask">Lists the node's containers with these ids, or all of them for null.</param>
internal sealed class DockerListing(Func<string[]?, CancellationToken, Task<IList<ContainerListResponse>>> ask)
{
    /// <summary>An event can be lost, for example of an ended container that an administrator has removed.</summary>
    public static readonly TimeSpan WholeListEvery = TimeSpan.FromMinutes(1);

    /// <summary>The engine's list can lag behind its events, so it is asked each time until nothing has happened for this long.</summary>
    public static readonly TimeSpan QuietAfter = TimeSpan.FromSeconds(3);

    /// <summary>A quiet engine is still asked, because only a question shows that it hangs.</summary>
    public static readonly TimeSpan QuietListEvery = TimeSpan.FromSeconds(5);

    /// <summary>No container has this id. An empty filter would list all of them.</summary>
    private static readonly string NoId = new('0', 64);

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, ListedContainer> _known = new(StringComparer.Ordinal);
    private HashSet<string> _touched = [];
    private HostTime _quietAt, _askAt;

    /// <summary>Null if the next list must be whole.</summary>
    private HostTime? _wholeListAt;

    /// <summary>The next list that begins asks about this container. Any thread may call this.</summary>
    public void Touch(string id)
    {
        lock (_gate) _touched.Add(id);
    }

    /// <summary>Only one list may run at a time.</summary>
    /// <param name="mayHaveMissedEvents">True after the engine was away.</param>
    public async Task<IReadOnlyCollection<ListedContainer>> ListAsync(
        HostTime now, bool mayHaveMissedEvents, CancellationToken cancellation)
    {
        HashSet<string> doubtful = TakeTouched();
        HostTime? due = mayHaveMissedEvents ? null : _wholeListAt;
        bool isWhole = due is null || now >= due.Value;
        bool isChanging = doubtful.Count > 0 || _known.Values.Any(container => container.State is not ("running" or "exited"));
        if (isChanging || mayHaveMissedEvents) _quietAt = now + QuietAfter;
        if (!isWhole && now >= _quietAt && now < _askAt) return _known.Values;

        string[] unended = [.. _known.Values.Where(container => container.State != "exited").Select(container => container.Id)];
        doubtful.UnionWith(unended);

        // If the engine does not answer, the touched ids are lost. The next list must then be whole.
        _wholeListAt = null;
        IList<ContainerListResponse> answer = await ask(isWhole ? null : [.. doubtful.DefaultIfEmpty(NoId)], cancellation);
        _wholeListAt = isWhole ? now + WholeListEvery : due;
        _askAt = now + QuietListEvery;

        if (isWhole) _known.Clear();
        foreach (string id in doubtful) _known.Remove(id);
        foreach (ContainerListResponse item in answer)
        {
            if (item.Labels is { } labels) _known[item.ID] = new ListedContainer(item.ID, item.State, labels);
        }

        // The engine can leave a container out of one list. Without a second question, only the next whole list would find it.
        foreach (string id in unended.Where(id => !_known.ContainsKey(id))) Touch(id);
        return _known.Values;
    }

    private HashSet<string> TakeTouched()
    {
        lock (_gate)
        {
            HashSet<string> touched = _touched;
            _touched = [];
            return touched;
        }
    }
}
