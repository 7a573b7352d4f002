namespace Hive.Network;

/// <summary>
/// Collects the names of things that another program removed from the kernel and that the drone
/// has restored, until they are reported. Thread-safe.
/// </summary>
public sealed class Repairs
{
    private const int MostNamed = 12;
    private readonly Lock _gate = new();
    private readonly List<string> _restored = [];

    public void Add(string what)
    {
        lock (_gate)
        {
            if (!_restored.Contains(what)) _restored.Add(what);
        }
    }

    /// <summary>Everything since the last call, as one list. Null if nothing was restored.</summary>
    public string? Take()
    {
        lock (_gate)
        {
            if (_restored.Count == 0) return null;
            string more = _restored.Count > MostNamed ? $", and {_restored.Count - MostNamed} more" : "";
            string all = string.Join(", ", _restored.Take(MostNamed)) + more;
            _restored.Clear();
            return all;
        }
    }
}
