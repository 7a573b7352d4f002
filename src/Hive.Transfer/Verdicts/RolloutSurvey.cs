using Hive.Client.Kubernetes;
using Hive.Objects;
using Hive.Operations.Verdicts;
using Hive.Transfer.Reading;

namespace Hive.Transfer.Verdicts;

/// <summary>
/// Follows the queens' verdict on objects. When they serve, it also calls their ports, because only
/// the caller's own rights allow that.
/// </summary>
internal sealed class RolloutSurvey(KubernetesClient client, WaitGoal goal, IReporter reporter, CancellationToken cancellation)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(700);

    private readonly Dictionary<WaitTarget, string> _shown = [];
    private readonly RolloutReader _reader = new(client, cancellation);
    private readonly PortTrial _ports = new(client, reporter, cancellation);
    private bool _wasCut;

    private FrontTrial Fronts => field ??= new(client, _ports, reporter, cancellation);

    /// <summary>Looks until the verdict is final. Returns the states that have ended the wait, or none if all is well.</summary>
    public async Task<IReadOnlyList<RolloutState>> AwaitAsync(WaitTarget[] targets, WaitVerdict verdict)
    {
        long start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var states = new List<RolloutState>();
            foreach (var together in targets.GroupBy(target => target.Namespace)) states.AddRange(await LookAsync([.. together]));

            // A Service without a text of its own is only as ready as the workloads behind it.
            bool isWell = AreDone(states);
            foreach (RolloutState state in states.Where(one => isWell || one.Text.Length > 0)) Show(state);

            verdict.Observe(states, TimeProvider.System.GetElapsedTime(start));
            if (verdict.IsSettled || verdict.Failures.Count > 0) return verdict.Failures;
            await Task.Delay(Pause, cancellation);
        }
    }

    /// <summary>Reports a state if it differs from the last one that was shown.</summary>
    public void Show(RolloutState state)
    {
        // The text of a trouble has its duration, which changes each second.
        string shape = state.Stage == RolloutStage.Hindered ? string.Concat(state.Text.Where(one => !char.IsAsciiDigit(one))) : state.Text;
        bool isNew = _shown.GetValueOrDefault(state.Target, "") != shape;
        if (isNew) reporter.Say($"{state.Target}: {(state.Text.Length > 0 ? state.Text : "is ready")}");
        _shown[state.Target] = shape;
    }

    /// <summary>Returns a state for each target, and for each Service that leads to their pods.</summary>
    /// <param name="targets">All are in one namespace.</param>
    public async Task<List<RolloutState>> LookAsync(IReadOnlyList<WaitTarget> targets)
    {
        try
        {
            if (goal != WaitGoal.Serving) return await AskAsync(targets, goal);

            // The targets may need several requests, and no diagnosis counts before all have rolled out.
            List<RolloutState> states = await AskAsync(targets, WaitGoal.Ready);
            return AreDone(states) ? await CallAsync(await AskAsync(targets, WaitGoal.Serving)) : states;
        }
        catch (RefusalException refusal) when (refusal.IsPassing)
        {
            return [.. targets.Select(target => new RolloutState(target, RolloutStage.Underway, "no queen tells its state"))];
        }
    }

    private static bool AreDone(List<RolloutState> states) => states.All(state => state.Stage == RolloutStage.Done);

    private async Task<List<RolloutState>> AskAsync(IReadOnlyList<WaitTarget> targets, WaitGoal asked)
    {
        List<RolloutState> states = [];
        foreach (WaitTarget[] part in targets.Chunk(RolloutQuestion.MostTargets))
        {
            RolloutList answer = await _reader.AskAsync(new RolloutQuestion(part[0].Namespace, asked, part));
            if (answer.IsCut && !_wasCut) reporter.Warn("the namespace is too large to look for all troubles in it");
            _wasCut |= answer.IsCut;
            states.AddRange(answer.Items);
        }

        // A Service is also in the answer of each part whose pods it selects, but without a text.
        static RolloutState Choose(IEnumerable<RolloutState> same) => same.FirstOrDefault(state => state.Text.Length > 0) ?? same.First();
        return [.. states.GroupBy(state => state.Target).Select(Choose)];
    }

    private async Task<List<RolloutState>> CallAsync(List<RolloutState> states)
    {
        var objects = new ObjectReader(client, states[0].Target.Namespace, cancellation);
        Service[] services = await objects.ListAsync<Service>();
        Pod[] pods = await objects.ListAsync<Pod>();
        Pod[] serving = [.. pods.Where(RolloutRules.IsServing)];

        List<RolloutState> called = [];
        foreach (RolloutState state in states)
        {
            Service? service = services.FirstOrDefault(one => WaitTarget.Of(one) == state.Target);
            bool isCalled = service is not null && state.Stage == RolloutStage.Done;
            string? closed = isCalled ? await _ports.FindClosedAsync(service!, serving) : null;
            called.Add(closed is null ? state : state with { Stage = RolloutStage.Underway, Text = closed });
        }
        if (!AreDone(called)) return called;

        List<RolloutState> broken = await Fronts.FindBrokenAsync(pods.Where(pod => called.Any(state => state.Has(pod))), serving, services);
        return [.. broken.UnionBy(called, state => state.Target)];
    }
}
