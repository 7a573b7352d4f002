namespace Hive.Upgrades;

/// <summary>Names one thing that a machine serves, such as a host or a port of a Service.</summary>
/// <param name="Namespace">Empty for a part of Hive.</param>
/// <param name="Version">Changes when a user changes what decides the result.</param>
public sealed record CheckId(string Kind, string Namespace, string Name, string Version = "")
{
    /// <param name="ignored">Names of checks, and entries <c>namespace/NAME</c>.</param>
    public bool IsAmong(IEnumerable<string> ignored) => ignored.Any(entry => entry == ToString() || entry == $"namespace/{Namespace}");

    public override string ToString() => Namespace.Length == 0 ? $"{Kind}/{Name}" : $"{Kind}/{Namespace}/{Name}";
}

/// <param name="Problem">Null if the check has passed.</param>
/// <param name="IsOfApplication">True if the pods themselves refuse connections, so that no program could serve them.</param>
public sealed record CheckResult(string? Problem, bool IsOfApplication = false)
{
    public static CheckResult Passed { get; } = new(Problem: null);
}

/// <summary>
/// Compares a new program with what the machine served before. In one pass, each of those checks must succeed once.
/// So a slow machine or a flaky application only makes a pass longer.
/// </summary>
public sealed class ServingBaseline(IReadOnlySet<CheckId> served)
{
    private const int Named = 3;

    /// <summary>The checks that this pass still needs, with their last problems.</summary>
    private readonly Dictionary<CheckId, string?> _open = [];

    public void BeginPass()
    {
        foreach (CheckId check in served) _open[check] = null;
    }

    /// <summary>Drops the checks whose objects users have changed or deleted.</summary>
    public void KeepOnly(IEnumerable<CheckId> present)
    {
        foreach (CheckId gone in _open.Keys.Except(present).ToArray()) _open.Remove(gone);
    }

    public bool IsOpen(CheckId check) => _open.ContainsKey(check);

    public bool HasFailed(CheckId check) => _open.GetValueOrDefault(check) is not null;

    public void Note(CheckId check, CheckResult result)
    {
        Invariant.Check(IsOpen(check));
        if (result.Problem is null || result.IsOfApplication) _open.Remove(check);
        else _open[check] = result.Problem;
    }

    /// <summary>Says what the machine no longer serves. Returns null if the pass is complete.</summary>
    public string? FindLoss()
    {
        if (_open.Count == 0) return null;
        IEnumerable<string> first = _open.OrderBy(pair => pair.Value is null).ThenBy(pair => $"{pair.Key}", StringComparer.Ordinal)
            .DistinctBy(pair => pair.Key.Kind).Take(Named)
            .Select(pair => $"{pair.Key} ({pair.Value ?? "not finished"})");
        return $"it fails {_open.Count} of the {served.Count} checks that it passed before: {string.Join(", ", first)}";
    }
}
