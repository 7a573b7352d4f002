namespace Hive.Operations.Verdicts;

/// <summary>Decides from a series of looks when a wait ends. It has no clock of its own.</summary>
/// <param name="settle">How long all must stay well.</param>
public sealed class WaitVerdict(TimeSpan timeout, TimeSpan settle)
{
    /// <summary>A program may end a few times until its database is up, and a registry may fail once.</summary>
    public static readonly TimeSpan LongestHindrance = TimeSpan.FromSeconds(30);
    public const int MostCrashes = 2;

    /// <summary>Outlasts the 10 s for which most rules of <c>hive why</c> hold back.</summary>
    public static readonly TimeSpan UsualSettle = TimeSpan.FromSeconds(12);

    private readonly Dictionary<string, PodRun> _lastLooks = [];
    private readonly Dictionary<string, int> _crashes = [];
    private readonly Dictionary<WaitTarget, WorkloadVersion> _firstVersions = [];
    private Dictionary<WaitTarget, TimeSpan> _hinderedSince = [];
    private TimeSpan? _wellSince;
    private string _runs = "";

    public bool IsSettled { get; private set; }

    /// <summary>The states that have ended the wait. Empty while there is hope.</summary>
    public IReadOnlyList<RolloutState> Failures { get; private set; } = [];

    /// <param name="now">The time since the wait began.</param>
    public void Observe(IReadOnlyList<RolloutState> states, TimeSpan now)
    {
        PodRun[] pods = [.. states.SelectMany(state => state.Pods)];
        foreach (PodRun pod in pods) CountCrashes(pod);
        foreach (RolloutState state in states.Where(one => one.Version is not null)) _firstVersions.TryAdd(state.Target, state.Version!);
        _hinderedSince = states.Where(state => state.Stage == RolloutStage.Hindered)
            .ToDictionary(state => state.Target, state => _hinderedSince.GetValueOrDefault(state.Target, now));

        // A container may end and start again between two looks.
        string runs = string.Join(' ', pods.Select(pod => $"{pod.Uid}/{pod.Restarts}"));
        bool isWell = states.All(state => state.Stage == RolloutStage.Done);
        bool isDisturbed = isWell && _wellSince is not null && runs != _runs;
        if (!isWell || isDisturbed) _wellSince = null;
        if (isWell) _wellSince ??= now;
        _runs = runs;

        Failures = [.. states.Select(state => FindFailure(state, now, isDisturbed)).OfType<RolloutState>()];
        IsSettled = Failures.Count == 0 && now - _wellSince >= settle;
    }

    /// <summary>Crashes from before the first look at a pod do not count.</summary>
    private void CountCrashes(PodRun pod)
    {
        PodRun earlier = _lastLooks.GetValueOrDefault(pod.Uid, pod);
        _crashes[pod.Uid] = _crashes.GetValueOrDefault(pod.Uid) + pod.CountCrashesSince(earlier);
        _lastLooks[pod.Uid] = pod;
    }

    private RolloutState? FindFailure(RolloutState state, TimeSpan now, bool isDisturbed)
    {
        if (state.Stage == RolloutStage.Failed) return state;
        if (_firstVersions.GetValueOrDefault(state.Target)?.IsReplacedBy(state.Version) == true)
        {
            return state with { Text = "another command has replaced the awaited version; `hive history` shows it" };
        }
        if (state.Pods.Any(pod => _crashes[pod.Uid] > MostCrashes))
        {
            return state with { Text = "keeps restarting" };
        }
        if (_hinderedSince.TryGetValue(state.Target, out TimeSpan since) && now - since >= LongestHindrance) return state;
        // What is well when the time is over may still settle.
        bool isUnfinished = state.Stage != RolloutStage.Done || (isDisturbed && state.Pods.Count > 0);
        return now >= timeout && isUnfinished ? state with { Text = $"{state.Text}; --timeout is over" } : null;
    }
}
