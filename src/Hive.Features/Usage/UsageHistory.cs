namespace Hive.Features.Usage;

/// <summary>What a series measures: a node, a pod or a workload. An empty name stands for the sum of all nodes or pods.</summary>
internal readonly record struct UsageSubject(string Namespace, string Kind, string Name);

/// <param name="Second">Since 1970.</param>
internal readonly record struct UsageSample(uint Second, float Cores, float Bytes);

/// <summary>The use of processor and memory during the last day. Not thread-safe.</summary>
/// <param name="most">The maximum number of series. A full one takes 4 kB.</param>
/// <param name="mostInNamespace">So that the pods of one namespace cannot use up all series.</param>
internal sealed class UsageHistory(int most = 4000, int mostInNamespace = 400)
{
    public const uint KeptSeconds = 24 * 3600;

    private readonly Dictionary<UsageSubject, UsageSample[]> _series = [];

    /// <summary>Oldest first.</summary>
    public IReadOnlyList<UsageSample> Of(UsageSubject subject) => _series.GetValueOrDefault(subject, []);

    /// <summary>Adds one round of measurements. Those of one subject are summed.</summary>
    public void Add(uint second, IEnumerable<(UsageSubject Subject, float Cores, float Bytes)> round)
    {
        foreach (var uses in round.GroupBy(use => use.Subject))
        {
            // A clock that was set back leaves samples of the future.
            IEnumerable<UsageSample> kept = Of(uses.Key).Where(old => old.Second < second && second - old.Second <= KeptSeconds);
            _series[uses.Key] = [.. kept, new UsageSample(second, uses.Sum(use => use.Cores), uses.Sum(use => use.Bytes))];
        }
        Trim(second);
    }

    /// <summary>Drops the expired series. Beyond the limits, single pods go first, and among equals the one that ended first.</summary>
    private void Trim(uint second)
    {
        HashSet<UsageSubject> kept =
        [
            .. _series.Where(series => series.Value[^1].Second + KeptSeconds >= second)
                .OrderBy(series => RankOf(series.Key))
                .ThenByDescending(series => series.Value[^1].Second).ThenByDescending(series => series.Value.Length)
                .GroupBy(series => series.Key.Namespace, series => series.Key)
                .SelectMany(space => space.Take(space.Key.Length == 0 ? most : mostInNamespace))
                .OrderBy(RankOf).Take(most),
        ];
        foreach (UsageSubject dropped in _series.Keys.Where(subject => !kept.Contains(subject)).ToArray()) _series.Remove(dropped);
    }

    private static int RankOf(UsageSubject subject) => subject switch
    {
        { Name: "" } or { Namespace: "" } => 0,
        { Kind: "Pod" or "Job" or "ReplicaSet" } => 2,
        _ => 1,
    };
}
