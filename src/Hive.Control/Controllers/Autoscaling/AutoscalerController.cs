using Hive.Objects;

namespace Hive.Control.Controllers;

/// <summary>
/// Adjusts the replicas of a target to its load. Checks every 15 s, and uses only metrics that were
/// measured after the last change. Older ones would count the same load twice.
/// </summary>
public sealed class AutoscalerController : IController
{
    /// <summary>Time between two checks of the metrics.</summary>
    public const int PeriodSeconds = 15;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(PeriodSeconds);

    public string Name => "horizontal-pod-autoscaler";

    public Priority Priority => Priority.Workload;

    public IReadOnlyList<Watch> Watches =>
    [
        Watch.Own(Resources.Autoscalers),
        Scalable.DefinitionWatch<HorizontalPodAutoscaler>(),
        new(Resources.ScalingHistories, static (in change, _, wake) =>
        {
            if (change.Key.Name.Split('/') is [var space, var name]) wake.Add(new ObjectKey(Resources.Autoscalers, space, name));
        }),
        // Pods and events cannot be targets, and they change most often.
        Watch.Every(WakeTargeting, Resources.Pods, Resources.Events),
        // The controller looks at the pods of its target once in each period.
        Watch.ReadOnly(Resources.Pods),
    ];

    public Plan Reconcile(IView view, ObjectKey key, Stamp now)
    {
        var plan = new PlanBuilder(view, now, Name);
        if (view.Find<HorizontalPodAutoscaler>(key) is { IsTerminating: false } stored) new Autoscaling(view, plan, stored, now).Run();
        else if (view.Find(ScalingHistory.KeyOf(key)) is { } history) plan.Remove(history);
        return plan.Build();
    }

    /// <summary>Wakes the autoscalers whose target has changed.</summary>
    private static void WakeTargeting(in Change change, IView view, IWakeList wake)
    {
        if (change.Key.Namespace.Length == 0) return;
        foreach (var autoscaler in view.All<HorizontalPodAutoscaler>(change.Key.Namespace))
        {
            var reference = autoscaler.Value.Spec.ScaleTargetRef;
            if (reference.Name != change.Key.Name) continue;
            if ((change.After ?? change.Before)?.Outline is { } target && reference.Kind == target.Kind) wake.Add(autoscaler.Key);
        }
    }

    /// <summary>One reconcile of one autoscaler.</summary>
    private sealed class Autoscaling(IView view, PlanBuilder plan, Stored<HorizontalPodAutoscaler> stored, Stamp now)
    {
        private readonly HorizontalPodAutoscalerSpec _spec = stored.Value.Spec;
        private readonly string? _record = view.Find<TextRecord>(ScalingHistory.KeyOf(stored.Key))?.Value.Text;
        private IReadOnlyList<HorizontalPodAutoscalerCondition> _conditions = stored.Value.Status.Conditions;

        public void Run()
        {
            if (ScaleTarget.Find(view, stored.Key.Namespace, _spec.ScaleTargetRef, out string missing) is not { } target)
            {
                SetCondition(HorizontalPodAutoscalerConditionType.AbleToScale, false, "FailedGetScale",
                    $"the HPA controller was unable to get the target's current scale: {missing}");
                plan.Tell(stored, EventWriting.Warning, "FailedGetScale", missing);
                Write(stored.Value.Status, null);
                return;
            }
            int current = target.Replicas.Wanted, least = _spec.MinReplicas ?? 1;
            if (current == 0 && least > 0)
            {
                SetCondition(HorizontalPodAutoscalerConditionType.AbleToScale, true, "SucceededGetScale",
                    "the HPA controller was able to get the target's current scale");
                SetCondition(HorizontalPodAutoscalerConditionType.ScalingActive, false, "ScalingDisabled",
                    "scaling is disabled since the replica count of the target is zero");
                Write(stored.Value.Status with { CurrentReplicas = 0, DesiredReplicas = 0 }, null);
            }
            else if (current > _spec.MaxReplicas)
            {
                Scale(target, _spec.MaxReplicas, "Current number of replicas above Spec.MaxReplicas",
                    stored.Value.Status.CurrentMetrics, null);
            }
            else if (current < least)
            {
                Scale(target, least, "Current number of replicas below Spec.MinReplicas", stored.Value.Status.CurrentMetrics, null);
            }
            else ByMetrics(target, current);
        }

        private void SetCondition(string type, bool holds, string reason, string message) =>
            _conditions = _conditions.With(new HorizontalPodAutoscalerCondition
            {
                Type = type,
                Status = Conditions.StatusOf(holds),
                Reason = reason,
                Message = message,
            }, plan.Time);

        private void ByMetrics(ScaleTarget target, int current)
        {
            if (stored.Value.Status.LastScaleTime is { } changed && !plan.Timers.HasWaited(stored, changed, PeriodSeconds)) return;
            if (SelectorProblem(target) is var (told, reason, message))
            {
                SetCondition(HorizontalPodAutoscalerConditionType.AbleToScale, true, "SucceededGetScale",
                    "the HPA controller was able to get the target's current scale");
                SetCondition(HorizontalPodAutoscalerConditionType.ScalingActive, false, reason, message);
                plan.Tell(stored, EventWriting.Warning, told, message);
                plan.Tell(stored, EventWriting.Warning, "FailedComputeMetricsReplicas", message);
                plan.LookAgain(Period);
                Write(stored.Value.Status with { CurrentReplicas = current, CurrentMetrics = [] }, null);
                return;
            }
            var calculator = new ReplicaCalculator(target.Pods, current, ScaleTolerance.Of(_spec.Behavior), now);
            var sources = new MetricSources(view, path => plan.Ask(path, Period), stored.Key.Namespace, target, calculator);
            var outcomes = _spec.Metrics.Select(sources.Read).ToList();
            // Some answers are missing. They will wake the autoscaler.
            if (outcomes.Contains(null)) return;
            plan.LookAgain(now.Log + Period);
            Decide(target, current, outcomes!);
        }

        /// <summary>Says why the target's pods cannot be used. Returns null if they can.</summary>
        private (string Event, string Reason, string Message)? SelectorProblem(ScaleTarget target)
        {
            const string Invalid = "InvalidSelector", Ambiguous = "AmbiguousSelector";
            var rival = view.All<HorizontalPodAutoscaler>(stored.Key.Namespace)
                .FirstOrDefault(other => other != stored
                    && !other.IsTerminating && other.Value.Spec.ScaleTargetRef == _spec.ScaleTargetRef);
            if (rival is not null && target.Pods.Count > 0)
            {
                return (Ambiguous, Ambiguous, $"the pods are controlled by multiple HPAs: {stored.Key.Name} and {rival.Key.Name}");
            }
            if (target.Replicas.Selector.Length == 0) return ("SelectorRequired", Invalid, "the HPA target's scale is missing a selector");
            return LabelQuery.TryParse(target.Replicas.Selector, out _, out var error)
                ? null
                : (Invalid, Invalid, $"couldn't convert selector into a corresponding internal selector object: {error}");
        }

        private void Decide(ScaleTarget target, int current, List<MetricOutcome> outcomes)
        {
            var status = stored.Value.Status with
            {
                CurrentReplicas = current,
                // Clients find the value of a metric by its place, so a failed one keeps an empty entry.
                CurrentMetrics = [.. outcomes.Select(outcome => outcome.Proposal.Error.Length == 0 ? outcome.Status : new MetricStatus())],
            };
            var failed = outcomes.FindAll(outcome => outcome.Proposal.Error.Length > 0);
            var best = outcomes.Except(failed).MaxBy(outcome => outcome.Proposal.Replicas);
            foreach (var outcome in failed) plan.Tell(stored, EventWriting.Warning, outcome.Failure, outcome.Proposal.Error);
            // If a metric is missing, the number of replicas may grow but not shrink, because the missing metric might require
            // more.
            if (best is null || (failed.Count > 0 && best.Proposal.Replicas < current))
            {
                string error = failed[0].Proposal.Error;
                SetCondition(HorizontalPodAutoscalerConditionType.AbleToScale, true, "SucceededGetScale",
                    "the HPA controller was able to get the target's current scale");
                SetCondition(HorizontalPodAutoscalerConditionType.ScalingActive, false, failed[0].Failure,
                    $"the HPA was unable to compute the replica count: {error}");
                plan.Tell(stored, EventWriting.Warning, "FailedComputeMetricsReplicas",
                    $"invalid metrics ({failed.Count} invalid out of {outcomes.Count}), first error is: {error}");
                Write(status, null);
                return;
            }
            SetCondition(HorizontalPodAutoscalerConditionType.ScalingActive, true, "ValidMetricFound",
                $"the HPA was able to successfully calculate a replica count from {best.Name}");
            var history = ScalingHistory.Of(stored.Value, current, plan.Time, _record);
            int recommended = best.Proposal.Replicas;
            var bounded = new ScalingRules(_spec, history, plan.Time).Bound(current, recommended);
            history.Recommend(recommended, plan.Time);
            SetCondition(HorizontalPodAutoscalerConditionType.AbleToScale, true, bounded.Stability.Reason, bounded.Stability.Message);
            SetCondition(HorizontalPodAutoscalerConditionType.ScalingLimited, bounded.IsLimited,
                bounded.Limit.Reason, bounded.Limit.Message);
            if (bounded.Replicas == current) Write(status with { DesiredReplicas = current }, history);
            else
            {
                Scale(target, bounded.Replicas, recommended > current ? $"{best.Name} above target" : "All metrics below target",
                    status.CurrentMetrics, history);
            }
        }

        private void Scale(ScaleTarget target, int replicas, string reason, IReadOnlyList<MetricStatus> metrics, ScalingHistory? history)
        {
            int current = target.Replicas.Wanted;
            if (plan.Try(() => plan.Scale(target.Stored, target.Kind, replicas)) is { } refusal)
            {
                plan.Report(refusal, stored, "FailedRescale", $"New size: {replicas}; reason: {reason}; error: {refusal.Message}");
                SetCondition(HorizontalPodAutoscalerConditionType.AbleToScale, false, "FailedUpdateScale",
                    $"the HPA controller was unable to update the target scale: {refusal.Message}");
                Write(stored.Value.Status with { CurrentReplicas = current, CurrentMetrics = metrics }, history);
                return;
            }
            history ??= ScalingHistory.Of(stored.Value, current, plan.Time, _record);
            history.Change(replicas - current, plan.Time);
            plan.Tell(stored, EventWriting.Normal, "SuccessfulRescale", $"New size: {replicas}; reason: {reason}");
            SetCondition(HorizontalPodAutoscalerConditionType.AbleToScale, true, "SucceededRescale",
                $"the HPA controller was able to update the target scale to {replicas}");
            Write(stored.Value.Status with
            {
                CurrentReplicas = current,
                DesiredReplicas = replicas,
                CurrentMetrics = metrics,
                LastScaleTime = plan.Time,
            }, history);
        }

        private void Write(HorizontalPodAutoscalerStatus status, ScalingHistory? history)
        {
            var metadata = stored.Value.Metadata;
            if (history is not null)
            {
                plan.Note(ScalingHistory.KeyOf(stored.Key), $"{stored.Uid} {history}");
                // Only once, because a tool that applies an exported manifest would bring the annotation back.
                if (_record is null) metadata = metadata with { Annotations = metadata.Annotations.Without(ScalingHistory.Annotation) };
            }
            plan.Replace(stored, stored.Value with
            {
                Metadata = metadata,
                Status = status with { Conditions = _conditions },
            }, subresource: "status");
        }
    }
}
