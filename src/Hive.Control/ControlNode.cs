using System.Collections.Immutable;
using Hive.Admission;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control;

/// <summary>
/// The control plane without threads, clocks or sockets. <see cref="Step"/> takes inputs, and
/// <see cref="TakeReady"/> returns the resulting work. On every member it keeps the model up to
/// date. While the member leads, it also makes decisions.
/// </summary>
/// <remarks>Three rules keep decisions safe, and all three are necessary. A key with a write in
/// progress is not reconciled before the model shows the result. The store refuses a batch whose
/// term differs from that of its log entry. After an election, decisions start only when the model
/// has reached the first entry of the new term.</remarks>
public sealed class ControlNode
{
    /// <summary>
    /// Raise this number when a rule changes that affects where pods are placed. Then a recorded
    /// decision can be repeated with its own rules.
    /// </summary>
    public const uint RulesVersion = 1;

    private sealed class Scope(Term term, Revision firstOfTerm)
    {
        public Term Term { get; } = term;
        public Revision FirstOfTerm { get; } = firstOfTerm;
        public bool IsOpen;
        public LogTime OpenedAt;
        public LogTime SteadySince;
        public long Sequence;
        /// <summary>
        /// Any later batch shows the fate of a batch with an unknown result, because entries of one
        /// leader are applied in the order of their proposal.
        /// </summary>
        public LogTime? BarrierAt;
        public readonly SortedDictionary<long, (IReadOnlyList<WorkItem> Items, bool Unknown)> InFlight = [];

        /// <summary>Plans that webhooks are reviewing, by ticket.</summary>
        public readonly SortedDictionary<long, (WorkItem Item, Plan Plan, ImmutableDictionary<Attempt, string> Refused)> InReview = [];
        public readonly List<PlanReview> ToReview = [];
        public readonly Queue<(WorkItem Item, Plan Plan)> Reviewed = [];

        /// <summary>Errors from webhooks, for the next reconcile of the key.</summary>
        public readonly SortedDictionary<WorkItem, ImmutableDictionary<Attempt, string>> Refusals = [];
        public long Ticket;
        public readonly Backlog Backlog = new();
    }

    private readonly ImmutableArray<IController> _controllers;
    private readonly WatchTable _watches;
    private readonly AdmissionChain _admission;
    private readonly StorageCodec _storage;
    private readonly ControlLimits _limits;
    private readonly IHiddenCounters _hidden;
    private readonly IControlObserver? _observer;
    private readonly WorkQueue _queue;
    private readonly ApiAnswers _answers = new();
    private Scope? _scope;
    private readonly ControlClock _clock = new();
    private Stamp _now;
    private SpaceLevel _space;

    /// <summary>Webhooks or policies judge writes of this turn.</summary>
    private bool _judged;

    /// <param name="store">This member's store. It may be newer than the model, but never older.</param>
    /// <param name="shared">Shares the decoded objects with the API server of this member. Null if there is none.</param>
    public ControlNode(
        ControllerCatalog catalog, ControlLimits limits, Func<StoreSnapshot> store, IControlObserver? observer = null,
        DecodedObjects? shared = null)
    {
        _controllers = catalog.Controllers;
        _watches = new WatchTable(_controllers);
        _admission = catalog.Admission;
        _storage = catalog.Storage;
        Model = new ClusterModel(_storage, shared, store);
        _limits = limits;
        _hidden = new StoreCounters(store);
        _observer = observer;
        var figures = new QueueFigures([.. _controllers.Select(controller => controller.Name)]);
        _queue = new WorkQueue(limits, figures);
        observer?.Measured([figures, .. _controllers.OfType<IMetricsSource>()]);
    }

    /// <summary>The decoded objects of the cluster, as this member has applied them.</summary>
    public ClusterModel Model { get; }

    /// <summary>The model as controllers see it in a term.</summary>
    public View ViewIn(Term term) => new(Model, term, _admission, _answers.Find) { Space = _space, Tenure = Tenure };

    private Tenure Tenure => _scope is { } scope ? new Tenure(scope.FirstOfTerm, scope.OpenedAt, scope.SteadySince) : default;

    /// <summary>The term in which this node makes decisions. Null if it does not.</summary>
    public Term? DecidingIn => _scope is { IsOpen: true } scope ? scope.Term : null;

    /// <summary>True if nothing is waiting, in progress, or due before the horizon.</summary>
    public bool IsQuiet(LogTime horizon) =>
        _scope is null or { IsOpen: true, InFlight.Count: 0, Backlog.IsEmpty: true } && _queue.IsIdle(horizon);

    public void Step(ControlInput input)
    {
        switch (input)
        {
            case ControlInput.Applied applied: OnApplied(applied); break;
            case ControlInput.Rebuilt rebuilt: OnRebuilt(rebuilt); break;
            case ControlInput.Decided decided: OnDecided(decided.Result); break;
            case ControlInput.Answered answered: OnAnswered(answered.Answer); break;
            case ControlInput.Reviewed reviewed: OnReviewed(reviewed); break;
            case ControlInput.Measured measured: _space = measured.Space; break;
            case ControlInput.Tick tick: OnTick(tick.Now); break;
            case ControlInput.Lead lead: OnLead(lead); break;
            case ControlInput.StandDown down: if (_scope?.Term == down.Term) EndScope(); break;
            default: throw Invariant.Fail($"unknown input {input}");
        }
    }

    /// <summary>Reconciles the ready keys at the model's revision, and returns the resulting work.</summary>
    public ControlReady TakeReady()
    {
        if (_scope is not { IsOpen: true } scope) return ControlReady.Nothing;
        _queue.Advance(_now.Log, Model.At);
        if (!scope.Backlog.IsEmpty) ContinueLook(scope);
        var batches = ImmutableArray.CreateBuilder<ControlBatchCommand>();
        var view = ViewIn(scope.Term);
        _judged = ControllerWrites.AreJudged(new ViewReader(view, []));
        int budget = _limits.KeysPerTurn;
        if (scope.Reviewed.Count > 0 && ProposeReviewed(scope) is { } reviewed) batches.Add(reviewed);
        while (scope.InFlight.Count < _limits.BatchesInFlight && budget > 0 && _queue.HasReady)
        {
            var batch = new BatchBuilder(_limits, _storage);
            while (!batch.IsFull && budget > 0 && _queue.TryTake(_now.Log, out var item)) budget -= Decide(item, view, batch);
            if (batch.IsEmpty) break;
            batches.Add(Propose(scope, batch));
        }
        if (scope.BarrierAt <= _now.Log)
        {
            scope.BarrierAt = null;
            batches.Add(Propose(scope, new BatchBuilder(_limits, _storage)));
        }
        bool more = (_queue.HasReady || !scope.Backlog.IsEmpty) && scope.InFlight.Count < _limits.BatchesInFlight;
        ImmutableArray<PlanReview> review = [.. scope.ToReview];
        scope.ToReview.Clear();
        return new ControlReady(batches.ToImmutable(), _answers.TakeNew(),
            more || scope.Reviewed.Count > 0 ? _now.Log : Earlier(_queue.NextDeadline, scope.BarrierAt))
        { Review = review };
    }

    /// <summary>
    /// Proposes plans that webhooks have reviewed. The plans' guards check whether their decisions
    /// are still valid.
    /// </summary>
    private ControlBatchCommand? ProposeReviewed(Scope scope)
    {
        var batch = new BatchBuilder(_limits, _storage);
        while (!batch.IsFull && scope.Reviewed.TryDequeue(out var reviewed))
        {
            if (!batch.TryAdd(reviewed.Item, reviewed.Plan)) Settle(reviewed.Item, committed: false, Model.At.Next);
        }
        return batch.IsEmpty ? null : Propose(scope, batch);
    }

    private static LogTime? Earlier(LogTime? left, LogTime? right) =>
        left is not { } one || right is not { } two ? left ?? right : one < two ? one : two;

    private ControlBatchCommand Propose(Scope scope, BatchBuilder batch)
    {
        long sequence = ++scope.Sequence;
        scope.InFlight.Add(sequence, (batch.Items, false));
        Model.Expect(batch.Objects);
        return batch.Build(new DecisionHeader(scope.Term, sequence, Model.At, _now, RulesVersion));
    }

    /// <summary>
    /// Reconciles one key. For a batch controller, reconciles as many ready keys as fit in the
    /// entry. Returns the number of processed keys.
    /// </summary>
    private int Decide(in WorkItem item, View view, BatchBuilder batch)
    {
        var controller = _controllers[item.Controller];
        if (controller is IBatchController together) return DecideTogether(item, together, view, batch);
        Plan plan;
        try
        {
            if (_scope!.Refusals.Remove(item, out var refused))
            {
                view = new View(Model, _scope.Term, _admission, _answers.Find) { Refusals = refused, Space = _space, Tenure = Tenure };
            }
            plan = controller.Reconcile(view, item.Key, _now);
        }
        catch (Exception failure) when (!_limits.Rethrow)
        {
            _observer?.ReconcileFailed(controller.Name, item.Key, failure);
            _queue.Failed(item, _now.Log);
            return 1;
        }
        Enqueue(item, plan, view, batch);
        return 1;
    }

    private int DecideTogether(in WorkItem first, IBatchController controller, View view, BatchBuilder batch)
    {
        List<WorkItem> items = [first];
        while (items.Count < batch.Room && _queue.TryTakeSame(first, _now.Log, out var next)) items.Add(next);
        var keys = items.ConvertAll(item => item.Key);
        Plan?[] plans;
        try
        {
            plans = controller.ReconcileMany(view, keys, _now, batch.Room);
        }
        catch (Exception failure) when (!_limits.Rethrow)
        {
            _observer?.ReconcileFailed(controller.Name, first.Key, failure);
            foreach (var item in items) _queue.Failed(item, _now.Log);
            controller.Open(view, _hidden);
            return items.Count;
        }
        int used = 0;
        for (int i = 0; i < items.Count; i++)
        {
            if (plans[i] is { } plan && (plan.IsEmpty || !batch.IsFull))
            {
                if (!Enqueue(items[i], plan, view, batch)) controller.Rejected(keys[i]);
                used++;
                continue;
            }
            if (plans[i] is not null) controller.Rejected(keys[i]);
            _queue.PutBack(items[i]);
        }
        return Math.Max(1, used);
    }

    /// <summary>
    /// Adds a plan to the entry. False if it conflicts with another plan of the same entry. The key
    /// is then reconciled again after that plan is visible.
    /// </summary>
    private bool Enqueue(in WorkItem item, Plan plan, View view, BatchBuilder batch)
    {
        foreach (string path in plan.Asks) _answers.Ask(path, item);
        if (plan.Unreported is { } refusal) plan = WithWarning(item, plan, refusal);
        if (plan.IsEmpty)
        {
            _queue.Done(item, plan.LookAgainAt, _now.Log);
            return true;
        }
        if (_judged && !plan.IsFact && PlanReview.WritesOf(plan, view) is { IsEmpty: false } writes)
        {
            Review(_scope!, item, plan, writes, view);
            return true;
        }
        if (batch.TryAdd(item, plan))
        {
            _queue.Proposed(item, plan.LookAgainAt);
            return true;
        }
        // Two plans from the same view change the same object. The first change wakes all keys that depend on the object, so
        // the second plan must only wait for it.
        _queue.Proposed(item, null);
        _queue.Settled(item, committed: false, Model.At.Next, _now.Log);
        return false;
    }

    private void Review(Scope scope, in WorkItem item, Plan plan, ImmutableArray<ReviewedWrite> writes, View view)
    {
        _queue.Proposed(item, plan.LookAgainAt);
        // What is decided about a lost node must not wait behind a slow webhook that is asked about all else.
        if (scope.InReview.Count >= _limits.ReviewsInFlight && item.Priority != Priority.Liveness)
        {
            Settle(item, committed: false, Revision.Zero);
            return;
        }
        scope.InReview.Add(++scope.Ticket, (item, plan, view.Refusals));
        scope.ToReview.Add(new PlanReview(scope.Term, scope.Ticket, writes));
    }

    private void OnReviewed(ControlInput.Reviewed reviewed)
    {
        if (_scope is not { IsOpen: true } scope || scope.Term != reviewed.Review.Leadership
            || !scope.InReview.Remove(reviewed.Review.Ticket, out var waiting))
        {
            return;
        }
        var (item, plan, refusals) = waiting;
        Refusal? first = null;
        foreach (var (write, refused) in reviewed.Review.Writes.Zip(reviewed.Refusals))
        {
            if (refused is null) continue;
            string message = Refusal.MessageOf(refused, write.Old is null ? write.New : null);
            refusals = refusals.SetItem(write.Attempt, message);
            first ??= new Refusal(write.Key, write.Old ?? write.New!, "FailedScheduling", message);
        }
        if (first is null)
        {
            scope.Reviewed.Enqueue((item, plan.With(reviewed.Review.Writes.Select(write => write.Key).Zip(reviewed.Objects))));
        }
        else if (_controllers[item.Controller] is IBatchController scheduler)
        {
            scheduler.Rejected(item.Key);
            _queue.Wake(item, _now.Log + PlanBuilder.RefusedAgainAfter, _now.Log);
            if (WithWarning(item, Plan.Nothing, first) is { IsEmpty: false } warning) scope.Reviewed.Enqueue((item, warning));
            else _queue.Settled(item, committed: true, Revision.Zero, _now.Log);
        }
        else
        {
            // The controller decides again, and then gets these answers for the same writes.
            scope.Refusals[item] = refusals;
            Settle(item, committed: false, Revision.Zero);
        }
    }

    /// <summary>Adds an event about the key's object, or about the refused one if the key has none.</summary>
    private Plan WithWarning(in WorkItem item, Plan plan, Refusal refusal)
    {
        var (key, about) = Model.Find(item.Key)?.Outline is { } own ? (item.Key, own) : (refusal.Key, refusal.Item);
        string component = _controllers[item.Controller].Name;
        return EventWriting.Warn(ViewIn(_scope!.Term), key, about, refusal.Reason, refusal.Message, component, _now) is { } warning
            ? plan with { Writes = plan.Writes.Add(warning) }
            : plan;
    }

    private void OnApplied(ControlInput.Applied applied)
    {
        foreach (var revision in applied.Changes)
        {
            _now = _clock.Follow(revision.Stamp);
            var changes = Model.Apply(revision);
            if (_scope is not { IsOpen: true } scope) continue;
            WakeFor(changes, ViewIn(scope.Term));
            if (changes.Exists(change => change.Key == ObjectKey.Settings)) LookAtEverything(scope);
        }
        TryOpen();
    }

    private void OnAnswered(ApiAnswer answer)
    {
        foreach (var item in _answers.Take(answer)) _queue.Wake(item, _now.Log, _now.Log);
    }

    private void OnRebuilt(ControlInput.Rebuilt rebuilt)
    {
        Model.Load(rebuilt.Snapshot);
        _now = _clock.Follow(rebuilt.Snapshot.Stamp);
        if (_scope is { IsOpen: true } scope) LookAtEverything(scope);
        else TryOpen();
    }

    private void OnLead(ControlInput.Lead lead)
    {
        EndScope();
        OnTick(lead.Now);
        _scope = new Scope(lead.Term, lead.FirstOfTerm);
        TryOpen();
    }

    private void OnDecided(BatchResult result)
    {
        if (_scope is not { IsOpen: true } scope || scope.Term != result.Leadership) return;
        if (!scope.InFlight.Remove(result.Sequence, out var proposed)) return;
        switch (result.Fate)
        {
            case BatchFate.Fenced:
                EndScope();
                return;
            case BatchFate.Unknown:
                scope.InFlight.Add(result.Sequence, (proposed.Items, true));
                scope.BarrierAt = _now.Log;
                return;
            case BatchFate.NotProposed:
                foreach (var item in proposed.Items) Settle(item, committed: false, Revision.Zero);
                // The finished batch may have been the barrier. As long as a result is unknown, another one is needed, but not at once.
                if (scope.InFlight.Values.Any(entry => entry.Unknown)) scope.BarrierAt = _now.Log + _limits.HoldBack;
                return;
            default:
                SettleUnknownBefore(scope, result);
                Invariant.Check(result.Outcomes.Length == proposed.Items.Count);
                for (int i = 0; i < proposed.Items.Count; i++)
                {
                    Settle(proposed.Items[i], result.Outcomes[i] == DecisionOutcome.Committed, result.At);
                }
                return;
        }
    }

    private void SettleUnknownBefore(Scope scope, BatchResult result)
    {
        foreach (var (sequence, earlier) in scope.InFlight.Where(entry => entry.Key < result.Sequence && entry.Value.Unknown).ToArray())
        {
            scope.InFlight.Remove(sequence);
            foreach (var item in earlier.Items) Settle(item, committed: false, result.At);
        }
    }

    private void Settle(in WorkItem item, bool committed, Revision visibleFrom)
    {
        if (_controllers[item.Controller] is IBatchController together)
        {
            if (committed) together.Committed(item.Key, _now.Log);
            else together.Rejected(item.Key);
        }
        _queue.Settled(item, committed, visibleFrom, _now.Log);
    }

    private void TryOpen()
    {
        if (_scope is not { IsOpen: false } scope || Model.At < scope.FirstOfTerm) return;
        scope.IsOpen = true;
        scope.OpenedAt = scope.SteadySince = _now.Log;
        LookAtEverything(scope);
        _observer?.ScopeOpened(scope.Term, Model.At);
    }

    /// <summary>
    /// Wakes every key of every controller, as if all objects had just been created. Keys with a
    /// write in progress are not affected.
    /// </summary>
    private void LookAtEverything(Scope scope)
    {
        var view = ViewIn(scope.Term);
        for (int i = 0; i < _controllers.Length; i++)
        {
            (_controllers[i] as IBatchController)?.Open(view, _hidden);
        }
        var wake = new WakeList(_queue, _controllers, view, _now.Log) { Backlog = scope.Backlog };
        for (int i = 0; i < _controllers.Length; i++) _controllers[i].Begin(view, wake.For(i));
        List<Stored> objects = [.. Model.Everything()];
        foreach (var stored in objects) Show(stored, view, wake, urgent: true);
        scope.Backlog.Begin(objects.Select(stored => stored.Key));
    }

    private void ContinueLook(Scope scope)
    {
        var view = ViewIn(scope.Term);
        var wake = new WakeList(_queue, _controllers, view, _now.Log) { Backlog = scope.Backlog };
        for (int shown = 0; shown < _limits.ObjectsPerTurn && scope.Backlog.TryTakeUnseen(out var key); shown++)
        {
            if (Model.Find(key) is { } stored) Show(stored, view, wake, urgent: false);
        }
        scope.Backlog.Feed(_queue, _limits.BacklogPerTurn, _now.Log);
    }

    /// <summary>Shows an object as new, either to the controllers that cannot wait or to the others.</summary>
    private void Show(Stored stored, View view, WakeList wake, bool urgent)
    {
        var change = new Change(stored.Key, null, stored, Model.At);
        foreach (var watcher in _watches.Of(stored.Key.Resource))
        {
            if (wake.For(watcher.Controller).IsUrgent(stored.Key) == urgent) watcher.Wake(change, view, wake);
        }
    }

    private void WakeFor(List<Change> changes, View view)
    {
        var wake = new WakeList(_queue, _controllers, view, _now.Log);
        foreach (var change in changes)
        {
            foreach (var controller in _controllers) (controller as IBatchController)?.Observe(change, view, _hidden);
            foreach (var watcher in _watches.Of(change.Key.Resource)) watcher.Wake(change, view, wake.For(watcher.Controller));
        }
    }

    private void EndScope()
    {
        if (_scope is not { } scope) return;
        _scope = null;
        _queue.Clear();
        _answers.Clear();
        foreach (var controller in _controllers) (controller as IBatchController)?.Close();
        if (scope.IsOpen) _observer?.ScopeEnded(scope.Term);
    }

    private void OnTick(Stamp reading)
    {
        _now = _clock.Read(reading, out bool jumped);
        if (!jumped || _scope is not { IsOpen: true } scope) return;
        // Every waiting key has converted its deadline with the old clock.
        scope.SteadySince = _now.Log;
        LookAtEverything(scope);
    }
}
