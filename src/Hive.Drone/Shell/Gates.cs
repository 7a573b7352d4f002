namespace Hive.Drone.Shell;

/// <summary>Lets one task at a time work on each name. Tasks for other names do not wait.</summary>
internal sealed class Gates
{
    private readonly Dictionary<string, Task> _last = new(StringComparer.Ordinal);

    public async Task RunAsync(string name, Func<Task> work)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task? earlier;
        lock (_last)
        {
            earlier = _last.GetValueOrDefault(name);
            _last[name] = done.Task;
        }
        try
        {
            if (earlier is not null) await earlier;
            await work();
        }
        finally
        {
            lock (_last)
            {
                if (_last[name] == done.Task) _last.Remove(name);
            }
            done.SetResult();
        }
    }
}
