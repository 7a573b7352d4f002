using Hive.Drone.Contracts;

namespace Hive.Drone.Runtimes;

/// <summary>
/// Tracks starts of containers, because a crashing engine can lose track of them. If it dies while
/// it starts a container, it may return without knowing that the container runs. It then cannot
/// stop the container, and leaves it running when it removes it.
/// </summary>
/// <param name="kill">Kills all processes in the control groups of these containers, whatever the
/// engine reports.</param>
internal sealed class EngineStarts(Action<IReadOnlyCollection<string>> kill)
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, Start> _starts = new(StringComparer.Ordinal);

    /// <summary>
    /// Counts the beginnings and ends of starts. So it is known whether they happened before or
    /// after a request to the engine.
    /// </summary>
    private long _moment;

    /// <summary>
    /// Call this before a request to the engine. The answer is not valid for starts that end later.
    /// </summary>
    public long Mark()
    {
        lock (_gate) return _moment;
    }

    /// <param name="mustHaveBegunBy">If the result of the start is still unknown at this time, the
    /// container must be killed. Null: no limit.</param>
    public void Begin(string container, HostTime? mustHaveBegunBy)
    {
        lock (_gate) _starts[container] = new Start(null, true, mustHaveBegunBy);
    }

    /// <param name="isKnown">False if the engine failed during the start.</param>
    public void End(string container, bool isKnown)
    {
        lock (_gate) _starts[container] = _starts[container] with { EndedAt = ++_moment, IsKnown = isKnown };
    }

    /// <summary>True while the engine starts this container.</summary>
    public bool IsInProgress(string container)
    {
        lock (_gate) return _starts.TryGetValue(container, out Start start) && start.EndedAt is null;
    }

    /// <summary>
    /// Kills containers that an engine may have started before it failed, if their time limit has
    /// passed.
    /// </summary>
    public void KillOverdue(HostTime now)
    {
        lock (_gate) kill(
            [.. _starts.Where(s => s.Value is { IsKnown: false, MustHaveBegunBy: { } end } && now >= end).Select(s => s.Key)]);
    }

    /// <summary>
    /// Called when the engine answers again. Kills containers that run although the engine reports
    /// that they do not. Skips containers whose start was in progress at any time after the
    /// request.
    /// </summary>
    /// <param name="still">Containers that do not run, according to the engine.</param>
    /// <param name="asOf">The <see cref="Mark"/> from before the request.</param>
    /// <param name="starting">Containers that the engine is still starting, although the drone no longer waits for it.</param>
    public void KillLost(IEnumerable<string> still, long asOf, IReadOnlyCollection<string>? starting = null)
    {
        lock (_gate)
        {
            foreach (string settled in _starts.Where(s => s.Value.EndedAt <= asOf).Select(s => s.Key).ToArray())
            {
                if (starting?.Contains(settled) != true) _starts.Remove(settled);
            }
            // The remaining starts began or ended after the request, so the engine's answer may not include them.
            kill([.. still.Where(id => !_starts.ContainsKey(id))]);
        }
    }

    /// <param name="EndedAt">Null while the start is in progress.</param>
    private readonly record struct Start(long? EndedAt, bool IsKnown, HostTime? MustHaveBegunBy);
}
