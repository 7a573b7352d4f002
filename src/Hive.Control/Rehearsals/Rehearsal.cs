using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Rehearsals;

/// <summary>
/// Runs the real controllers and the real scheduler on a branch, with simulated nodes and simulated
/// time, until nothing changes any more. Has no effect outside the branch.
/// </summary>
public sealed class Rehearsal
{
    /// <summary>
    /// Less than half of a session's lease, so that simulated drones renew their sessions in time.
    /// </summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(2);

    /// <summary>
    /// If nothing has changed for this long, the state counts as final. The longest usual deadline
    /// is the five minutes that a pod stays on a lost node.
    /// </summary>
    private static readonly TimeSpan Calm = TimeSpan.FromMinutes(6);

    private readonly StoreBranch _branch;
    private readonly ControlNode _node;
    private readonly SimulatedNodes _nodes;
    private readonly Queue<RevisionChanges> _feed = new();

    /// <param name="lostNodes">Nodes that have just failed. Their sessions are not renewed.</param>
    public Rehearsal(StoreBranch branch, ControllerCatalog controllers, ControlLimits limits, IEnumerable<string> lostNodes)
    {
        _branch = branch;
        // No user's change waits for the first look here.
        _node = new ControlNode(controllers, limits with { ObjectsPerTurn = int.MaxValue }, branch.Store.Snapshot);
        _nodes = new SimulatedNodes(branch, [.. lostNodes]);
        branch.Store.Changed += _feed.Enqueue;
        _node.Step(new ControlInput.Rebuilt(branch.Store.Snapshot()));
        branch.BeginTerm();
        _node.Step(new ControlInput.Lead(branch.Term, branch.Store.Revision, branch.Now));
    }

    /// <summary>Asks webhooks and policies about writes. It must have no effect outside. By default, nothing is asked.</summary>
    public Func<PlanReview, ControlInput.Reviewed> Review { get; init; } = review => review.Unchanged;

    /// <inheritdoc cref="SimulatedNodes.Lack"/>
    public Func<Pod, string?> Lack
    {
        get => _nodes.Lack;
        init => _nodes.Lack = value;
    }

    public IView View => _node.ViewIn(_branch.Term);

    /// <summary>
    /// Runs until the state is final. False if it still changes after the given time, for example
    /// because a pod fails again and again. Call it only once.
    /// </summary>
    /// <param name="mustStop">Asked before each step. If it is true, the run ends with false.</param>
    public bool Run(TimeSpan atMost, Func<bool>? mustStop = null)
    {
        try
        {
            var calm = TimeSpan.Zero;
            for (var passed = TimeSpan.Zero; passed < atMost; passed += Step)
            {
                if (Settle(mustStop) is not { } changed) return false;
                calm = changed ? TimeSpan.Zero : calm + Step;
                if (calm >= Calm) return true;
                _nodes.RenewSessions();
                _branch.Advance(Step);
            }
            return false;
        }
        finally
        {
            _branch.Store.Changed -= _feed.Enqueue;
        }
    }

    /// <summary>
    /// Carries out the control plane's work until there is none left. False if there was none.
    /// Null if it had to stop.
    /// </summary>
    private bool? Settle(Func<bool>? mustStop)
    {
        const int MaxTurns = 10_000;
        var any = false;
        for (var turn = 0; turn < MaxTurns; turn++)
        {
            while (_feed.TryDequeue(out var changes))
            {
                _node.Step(new ControlInput.Applied([changes]));
                _nodes.Observe(changes);
            }
            if (mustStop?.Invoke() == true) return null;
            _node.Step(new ControlInput.Tick(_branch.Now));
            var ready = _node.TakeReady();
            foreach (var batch in ready.Propose) Decide(batch);
            foreach (var review in ready.Review) _node.Step(Review(review));
            var acted = _nodes.Act(View, mustStop) || !ready.Propose.IsEmpty || !ready.Review.IsEmpty;
            any |= acted;
            // A key that is due now is taken in the next iteration.
            if (!acted && _feed.Count == 0 && !(ready.WakeAt <= _branch.Now.Log)) return any;
        }
        return true;
    }

    private void Decide(ControlBatchCommand batch)
    {
        var applied = _branch.Apply(batch);
        while (_feed.TryDequeue(out var changes))
        {
            _node.Step(new ControlInput.Applied([changes]));
            _nodes.Observe(changes);
        }
        var outcomes = (applied.Result as ControlBatchResult)?.Outcomes ?? [];
        var fate = applied.Error == StoreError.Fenced ? BatchFate.Fenced : BatchFate.Applied;
        _node.Step(new ControlInput.Decided(new BatchResult(batch.Header.Leadership, batch.Header.Sequence, fate,
            applied.Revision, outcomes)));
    }
}
