using System.Collections.Immutable;
using Hive.Drone.Contracts;
using Hive.Drone.Desired;
using Hive.Drone.Fence;
using Hive.Drone.Journal;
using Hive.Drone.Manifests;
using Hive.Drone.Pods;
using Hive.Drone.Status;
using Hive.Objects;

namespace Hive.Drone.Planning;

/// <summary>
/// The drone's decisions, without threads, clocks, disk or sockets. <see cref="Step"/> takes an
/// input, and <see cref="TakeReady"/> returns the resulting work. If no queen answers, the drone
/// continues with its last known state.
/// </summary>
public sealed class DroneNode
{
    private NodeFacts _node;
    private readonly LeaseClock _clock = new();
    private readonly SortedDictionary<PodUid, PodState> _pods = [];

    /// <summary>
    /// Pods that have ended here but still exist in the API, for example because of a finalizer.
    /// They must not be started again.
    /// </summary>
    private readonly SortedSet<PodUid> _finished = [];
    private readonly StaticPods _static = new();
    private readonly List<JournalEntry> _persist = [];
    private readonly List<Order> _orders = [];
    private readonly List<PodEvent> _events = [];
    private readonly List<string> _notices = [];
    private Revision _current;

    /// <summary>The start of the last observation of the runtime. Null before the first one.</summary>
    private long? _seenAt;
    private bool _completed;
    private bool _halted;
    private NameStanding _standing;
    private LeaseId _session;
    private HostTime? _renewAt;

    /// <summary>The newest renewal of this session.</summary>
    private RenewRequest? _renewal;
    private long _lastBatch;
    private long? _batchInFlight;
    private DroneNow _now;

    /// <param name="restored">The journal of an earlier process of this drone.</param>
    /// <param name="deadline">The time until which that process had a valid session. Null if it had
    /// none.</param>
    public DroneNode(NodeFacts node, JournalState restored, HostTime? deadline, DroneNow now)
    {
        _node = node;
        _now = now;
        if (deadline is { } known) _clock.Restore(known);
        foreach ((PodUid uid, JournalState.PodEntry entry) in restored.Pods)
        {
            _pods[uid] = new PodState(uid)
            {
                Desired = WithoutContainerStatuses(entry.Desired),
                Wanted = !entry.Gone,
                Memory = PodMemory.New with { Record = entry.Record },
                Persisted = entry.Record,
            };
        }
    }

    /// <summary>
    /// The journal has the pod's status as it was when its specification was last accepted. After a resize, that is the new specification
    /// with the old resources, so the drone would resize the containers again.
    /// </summary>
    private static DesiredPod? WithoutContainerStatuses(DesiredPod? pod) => pod is null ? null : pod with
    {
        Pod = pod.Pod with { Status = pod.Pod.Status with { ContainerStatuses = [], InitContainerStatuses = [] } },
    };

    /// <summary>The session is certainly valid until this time. Null if there has never been one.</summary>
    public HostTime? SessionDeadline => _clock.Deadline;

    /// <summary>True if a container may depend on <see cref="SessionDeadline"/>. That includes containers of unknown pods.</summary>
    public bool MayHaveUniquePods => _seenAt is null || _pods.Values.Any(pod => pod.Desired is null or { Unique: true });

    /// <inheritdoc cref="LeaseClock.IsRenewed"/>
    public bool IsRenewed => _clock.IsRenewed;

    /// <summary>
    /// True after a shutdown, once no container runs and the queens know it, as far as they can be
    /// reached.
    /// </summary>
    public bool IsHalted => _halted && _pods.Values.All(d => d.Observed?.Containers.Any(c => c.Phase == ContainerPhase.Running) != true)
        && !_pods.Values.Any(d => d.Memory.Record is { Terminal: not null, Stage: PodStage.Stopping })
        && (_session.IsNone || _clock.Passed(_now.Host) || _pods.Values.All(
            d => d.Acknowledged is null || !d.Wanted || d.Acknowledged.AsSpan().SequenceEqual(d.Shown)));

    /// <summary>The lease of the current session. None if there is no session.</summary>
    public LeaseId Session => _session;

    /// <summary>True once this process has received all pods of its node from the queens.</summary>
    public bool HasList => _completed;

    /// <summary>True if the queens have said about each pod that they still want it here, or that it is gone.</summary>
    public bool ArePodsConfirmed => _completed && !_pods.Values.Any(pod => pod is { Wanted: true, MayBeReplaced: true });

    /// <summary>All known pods, by UID.</summary>
    public IEnumerable<(PodUid Uid, DesiredPod? Desired, PodMemory Memory, ObservedPod? Observed)> Pods =>
        _pods.Values.Select(p => (p.Uid, p.Desired, p.Memory, p.Observed));

    /// <summary>Is told each input, for the trace of a simulation.</summary>
    internal Action<DroneInput>? Tracer { get; init; }

    /// <summary>Processes one input. Accepts every input and never fails.</summary>
    public void Step(DroneInput input, DroneNow now)
    {
        Tracer?.Invoke(input);
        if (now.Host > _now.Host) _now = now;
        switch (input)
        {
            case DroneInput.Wanted { Message: DesiredMessage.Complete complete }: TakeComplete(complete); break;
            case DroneInput.Wanted { Message: DesiredMessage.Delta delta }: TakeDelta(delta); break;
            case DroneInput.Manifests manifests: TakeManifests(manifests); break;
            case DroneInput.Evicted evicted: TakeEvicted(evicted); break;
            case DroneInput.Conditions conditions: TakeConditions(conditions); break;
            case DroneInput.SourceChanged changed: TakeSource(changed); break;
            case DroneInput.DevicesChanged changed: TakeDevices(changed); break;
            case DroneInput.Seen seen: TakeSeen(seen); break;
            case DroneInput.Done done: TakeDone(done); break;
            case DroneInput.SessionOpened opened: TakeSession(opened); break;
            case DroneInput.Renewed renewed: TakeRenewed(renewed); break;
            case DroneInput.SessionLost: (_session, _renewAt) = (LeaseId.None, null); break;
            case DroneInput.Reported reported: TakeReported(reported); break;
            case DroneInput.Halt: _halted = true; break;
            case DroneInput.Named named: _standing = named.Standing; break;
            case DroneInput.Tick: break;
        }
    }

    /// <summary>When the next renewal is due. Null without a session.</summary>
    public HostTime? RenewAt => _renewAt;

    /// <summary>Returns the renewal to send now, or null. It is not part of a Ready, because it must not wait for the journal.</summary>
    public RenewRequest? TakeRenewal()
    {
        if (_renewAt is not { } at || at > _now.Host) return null;
        _renewal = _clock.Send(_now.Host);
        _renewAt = _now.Host + DroneLimits.RenewEvery;
        return _renewal;
    }

    /// <summary>Plans all pods with changes, and returns the resulting work.</summary>
    public DroneReady TakeReady()
    {
        HostTime? wake = _clock.Passed(_now.Host) ? null : _clock.Deadline;
        FollowManifests();
        foreach (PodState state in _pods.Values.ToArray())
        {
            bool isRefused = _standing == NameStanding.Refused;
            bool fenced = isRefused || state.MayBeReplaced || (state.Desired is { Unique: true } && _clock.Passed(_now.Host));
            if (fenced != state.Memory.Fenced)
            {
                state.Memory = state.Memory with { Fenced = fenced };
                state.Dirty = true;
                if (fenced && !isRefused)
                {
                    _notices.Add($"the session of this node may have ended: {state.Desired!.FullName} must be unique, so it is stopped");
                }
            }
            if (_halted && !state.Memory.Halted)
            {
                state.Memory = state.Memory with { Halted = true };
                state.Dirty = true;
            }
            if (state.WakeAt is { } due && due <= _now.Host) state.Dirty = true;
            bool runs = state.Observed?.Containers.Any(container => container.Phase == ContainerPhase.Running) == true;
            if (AwaitsQueens(state) && !runs && !_halted) continue;
            if (state.Dirty) Plan(state);
            wake = HostTime.Earlier(wake, state.WakeAt);
        }
        // The existing mirrors are known only after a complete set was received.
        ImmutableArray<MirrorOrder> mirrors = _completed && _standing == NameStanding.Acting ? _static.Plan(_now.Host, ref wake) : [];
        if (_standing == NameStanding.Refused) _events.Clear();
        var ready = new DroneReady([.. _persist], [.. _orders], [.. _events], NextReport(), mirrors, [.. _notices], wake);
        _persist.Clear();
        _orders.Clear();
        _events.Clear();
        _notices.Clear();
        return ready;
    }

    /// <summary>True if the pod must not start before the queens have said that this machine is the node.</summary>
    private bool AwaitsQueens(PodState state)
    {
        if (_standing == NameStanding.Asking) return true;

        // The deadline of an earlier process serves only while no queen answers. Restored queens have forgotten it.
        bool hasOnlyOldDeadline = HasList && !_clock.IsRenewed;

        // A fenced pod starts nothing, and must still be stopped and removed.
        return hasOnlyOldDeadline && !state.Memory.Fenced && state.Desired is { Unique: true };
    }

    private void TakeComplete(DesiredMessage.Complete complete)
    {
        var named = new SortedSet<PodUid>();
        _static.HideAll();
        foreach (DesiredPod pod in complete.Pods)
        {
            named.Add(pod.Uid);

            // Queens that went back wait again for the end of a pod that this drone has reported.
            if (pod.Pod.Metadata.DeletionGracePeriodSeconds > 0) _finished.Remove(pod.Uid);
            Accept(pod);
        }
        foreach (PodState state in _pods.Values)
        {
            if (named.Contains(state.Uid) || state.Desired is { IsStatic: true }) continue;
            Drop(state);
            // Pods that are unknown to the API were left alone until now.
            state.Dirty = true;
        }
        _finished.IntersectWith(named);
        _completed = true;
        _current = complete.At;
        _persist.Add(new JournalEntry.Reached(complete.At));
    }

    private void TakeDelta(DesiredMessage.Delta delta)
    {
        if (!_completed || delta.AppliesTo != _current || delta.ResultsIn < delta.AppliesTo)
        {
            _notices.Add(
                $"rejected an update from revision {delta.AppliesTo} to {delta.ResultsIn}, because the current revision is {_current}");
            return;
        }
        foreach (DesiredPod pod in delta.Put) Accept(pod);
        foreach (PodUid uid in delta.Gone)
        {
            _finished.Remove(uid);
            _static.Hide(uid);
            if (_pods.TryGetValue(uid, out PodState? state)) Drop(state);
        }
        _current = delta.ResultsIn;
    }

    /// <summary>
    /// A changed manifest means a different pod. It starts when nothing is left of the previous
    /// one.
    /// </summary>
    private void FollowManifests()
    {
        if (_static.Manifests is not { } manifests) return;
        foreach (PodState state in _pods.Values)
        {
            if (state.Desired is { IsStatic: true } && _static.IsOver(state.Uid)) Drop(state);
        }
        foreach (DesiredPod pod in manifests)
        {
            // Without the journal, an observation may have found the pod first.
            bool isNew = _pods.GetValueOrDefault(pod.Uid) is null or { Desired: null, Memory.Record.Stage: < PodStage.Stopping };
            if (_node.Mutant == DroneMutant.ObservedStaticPodIsUnknown) isNew = !_pods.ContainsKey(pod.Uid);
            if (isNew && _pods.Values.All(d => d.Desired?.FullName != pod.FullName)) Accept(pod);
        }
    }

    private void ShowMirror(DesiredPod mirror)
    {
        _static.Show(mirror);
        foreach (PodState state in _pods.Values)
        {
            if (state.Desired is not { IsStatic: true } pod || _static.MirrorOf(pod) != mirror.Uid) continue;
            // The answer to a report for a former mirror says nothing about this one.
            if (state.SentAs != mirror.Uid) state.Sent = null;
            if (state.Sent is null) state.Acknowledged = HiveJson.Write(mirror.Pod.Status);
        }
    }

    private void Accept(DesiredPod pod)
    {
        if (MirrorPod.Is(pod.Pod))
        {
            ShowMirror(pod);
            return;
        }
        if (pod.Deleting && _finished.Contains(pod.Uid)) return;
        _finished.Remove(pod.Uid);
        PodState? state = _pods.GetValueOrDefault(pod.Uid);
        if (state is not null && IsUndeleted(state, pod))
        {
            Drop(state);
            state.Successor = pod;
            state.Dirty = true;
            return;
        }
        bool ignoresEnd = state is not null && _node.Mutant == DroneMutant.ObservedPodForgetsItsEnd;
        state ??= _pods[pod.Uid] = new PodState(pod.Uid)
        {
            // Only orders of this drone create containers. So the last observation holds for a pod that is new to the drone, and the pod
            // can start without waiting for the next one.
            Observed = _seenAt is { } at ? ObservedPod.Absent(pod.Uid, pod.Namespace, pod.Name, at) : null,
        };
        // Most changes of a pod are caused by the drone's own status. They are not written to the journal.
        bool same = state.Desired is { } old && old.Deleting == pod.Deleting && old.Grace == pod.Grace && state.Wanted
            && HiveJson.Write(old.Pod.Spec).AsSpan().SequenceEqual(HiveJson.Write(pod.Pod.Spec));
        bool hasEnded = PodStatuses.HasEnded(pod.Pod) && !ignoresEnd;
        if (hasEnded && state.Memory.Record.Terminal is null)
        {
            // The journal is lost or old. Containers that had ended must not run again.
            PodStatus ended = pod.Pod.Status;
            state.Memory = state.Memory with
            {
                Record = state.Memory.Record with { Terminal = new TerminalPhase(ended.Phase, ended.Reason, ended.Message) },
            };
        }
        // Until the API's status is known, the drone's own status comes from the journal, which does not have the start time, for example.
        PodStatus status = state is { Status: { } own, Acknowledged: not null } ? StatusMerge.Over(own, pod.Pod.Status) : pod.Pod.Status;
        // Another client may have changed the status since this drone last wrote it.
        if (state.Sent is null) state.Acknowledged = HiveJson.Write(pod.Pod.Status);
        state.Desired = pod with { Pod = pod.Pod with { Status = status } };
        state.Wanted = true;
        state.Dirty = true;
        state.Acknowledged ??= HiveJson.Write(pod.Pod.Status);
        if (!same) _persist.Add(new JournalEntry.Accepted(state.Desired));
        if (hasEnded) state.Memory = state.Memory with { IsEndShown = true };
        if (hasEnded) Remember(state);
    }

    /// <summary>True if the API shows a pod again whose removal has begun here. That happens after the cluster went back.</summary>
    private static bool IsUndeleted(PodState state, DesiredPod pod)
    {
        if (state.Successor is not null) return true;
        if (state.Desired is not { } known) return state.Memory.Record.Stage >= PodStage.Stopping;
        return !pod.Deleting && (known.Deleting || !state.Wanted);
    }

    private void Remember(PodState state)
    {
        if (state.Memory.Record.Equals(state.Persisted)) return;
        state.Persisted = state.Memory.Record;
        _persist.Add(new JournalEntry.Remembered(state.Uid, state.Memory.Record));
    }

    private void Drop(PodState state)
    {
        state.Successor = null;
        if (!state.Wanted || state.Desired is null) return;
        state.Wanted = false;
        state.Dirty = true;
        _persist.Add(new JournalEntry.Gone(state.Uid));
    }

    private void TakeSeen(DroneInput.Seen seen)
    {
        _seenAt = seen.AsOf;
        var found = new SortedSet<PodUid>();
        foreach (ObservedPod pod in seen.Pods)
        {
            found.Add(pod.Uid);
            if (!_pods.TryGetValue(pod.Uid, out PodState? state)) state = _pods[pod.Uid] = new PodState(pod.Uid);
            Look(state, pod with { AsOf = seen.AsOf });
        }
        foreach (PodState state in _pods.Values)
        {
            if (!found.Contains(state.Uid))
            {
                Look(state, ObservedPod.Absent(state.Uid, state.Desired?.Namespace ?? "", state.Desired?.Name ?? "", seen.AsOf));
            }
        }
    }

    private static void Look(PodState state, ObservedPod pod)
    {
        if (state.Observed is { } before && before.AsOf >= pod.AsOf) return;
        bool changed = state.Observed is not { } old || old.Sandbox != pod.Sandbox || !old.Containers.SequenceEqual(pod.Containers)
            || old.AsOf < state.Memory.TrustFrom;
        state.Observed = pod;
        state.Dirty |= changed;
    }

    private void TakeManifests(DroneInput.Manifests manifests)
    {
        _static.Take(manifests.Pods);
        // Unknown static pods were left alone until now.
        foreach (PodState state in _pods.Values) state.Dirty |= state.Desired is null;
    }

    private void TakeConditions(DroneInput.Conditions conditions)
    {
        _node = _node with { Conditions = conditions.Types };
        foreach (PodState state in _pods.Values) state.Dirty = true;
    }

    private void TakeSource(DroneInput.SourceChanged changed)
    {
        foreach (PodState state in _pods.Values.Where(one => one.Desired?.Namespace == changed.Source.Namespace))
        {
            state.Memory = OutcomeRules.SourceChanged(state.Desired!.Pod, state.Memory, changed.Source);
            state.Dirty = true;
        }
    }

    private void TakeDevices(DroneInput.DevicesChanged changed)
    {
        if (!_pods.TryGetValue(changed.Pod, out PodState? state)) return;
        state.Memory = state.Memory with { Devices = changed.Devices };
        state.Dirty = true;
    }

    private void TakeEvicted(DroneInput.Evicted evicted)
    {
        if (!_pods.TryGetValue(evicted.Pod, out PodState? state) || state.Desired is not { } pod) return;
        if (state.Memory.HasOnlyLogs)
        {
            state.Memory = state.Memory with { MustFreeSpace = true };
            state.Dirty = true;
            _events.Add(new PodEvent(pod, false, "LogsRemoved", evicted.Message));
        }
        if (state.Memory.Record.Terminal is not null) return;
        state.Memory = state.Memory with
        {
            Record = state.Memory.Record with
            {
                Terminal = new TerminalPhase(PodPhase.Failed, TerminalPhase.Evicted, evicted.Message),
                KillBy = _now.Host + DroneLimits.KillBudget,
            },
        };
        state.Dirty = true;
        _events.Add(new PodEvent(pod, true, TerminalPhase.Evicted, evicted.Message));
    }

    private void TakeDone(DroneInput.Done done)
    {
        if (!_pods.TryGetValue(done.Order.Pod, out PodState? state)) return;
        ObservedPod observed = state.Observed ?? ObservedPod.Absent(state.Uid, "", "", 0);
        PodPlan settled = PodPlanner.Settle(state.Desired, observed, state.Memory, done.Order, done.Outcome, done.AsOf, _node, _now);
        state.Memory = settled.Memory;
        _events.AddRange(settled.Events);
        state.Dirty = true;
    }

    private void TakeRenewed(DroneInput.Renewed renewed)
    {
        // Queens that were restored to an earlier state may renew a session that had ended, and whose pods were replaced.
        if (_clock.IsRenewed) DoubtUniquePodsAfterGap();
        _clock.Renewed(renewed.Sequence, renewed.TimeToLive);
        if (_renewAt is null || _renewal is not { } newest || newest.Sequence != renewed.Sequence) return;
        _renewAt = newest.SentAt + DroneLimits.RenewalPause(renewed.TimeToLive);
    }

    private void TakeSession(DroneInput.SessionOpened opened)
    {
        _session = opened.Lease;
        // The queens may have returned an existing lease. Only a renewal tells until when it is valid.
        (_renewAt, _renewal) = (_now.Host, null);
        _batchInFlight = null;
        // While there was no session, the queens may have marked the pods as not ready.
        foreach (PodState state in _pods.Values)
        {
            if (_clock.IsRenewed && state.Acknowledged is not null) state.Acknowledged = [];
            state.MayBeReplaced |= _standing == NameStanding.Refused && state is { Desired.IsStatic: false, Memory.Released: false };
        }
        DoubtUniquePodsAfterGap();
    }

    private void DoubtUniquePodsAfterGap()
    {
        if (!_clock.Passed(_now.Host)) return;
        foreach (PodState state in _pods.Values) state.MayBeReplaced |= state.Desired is { Unique: true };
    }

    private void TakeReported(DroneInput.Reported reported)
    {
        if (_batchInFlight != reported.Batch) return;
        _batchInFlight = null;
        foreach (ReportOutcome outcome in reported.Outcomes)
        {
            if (_pods.Values.FirstOrDefault(d => d.SentAs == outcome.Uid) is not { Sent: { } sent } state) continue;
            state.Sent = null;
            if (outcome.Fate == ReportFate.Committed) (state.Acknowledged, state.MayBeReplaced) = (sent, false);
            if (outcome.Fate == ReportFate.Gone && state.Desired is { IsStatic: true }) _static.Hide(outcome.Uid);
            else if (outcome.Fate == ReportFate.Gone) Drop(state);
            if (outcome.Fate == ReportFate.Fenced) (_session, _renewAt) = (LeaseId.None, null);
            if (outcome.Fate is ReportFate.Committed or ReportFate.Gone && state.SentRemoved)
            {
                state.Memory = state.Memory with { Released = true };
                state.Dirty = true;
            }
        }
        foreach (PodState state in _pods.Values) state.Sent = null;
    }

    private void Plan(PodState state)
    {
        state.Dirty = false;
        state.WakeAt = null;
        // Plan nothing before the first observation of the runtime. Treat no pod as unknown before the first complete set.
        if (state.Observed is not { } observed || (state.Desired is null && !_completed)) return;
        if (state.Desired is null && DesiredPod.IsStaticUid(state.Uid) && _static.Manifests is null) return;
        PodPlan plan = PodPlanner.Plan(state.Desired, state.Wanted, observed, state.Memory, FactsFor(state), _now);
        state.Memory = plan.Memory;
        state.WakeAt = plan.LookAgainAt;
        _events.AddRange(plan.Events);
        Remember(state);
        // A unique pod may start only under the current session.
        HostTime? startBefore = state.Desired is { Unique: true } ? _clock.Deadline : null;
        _orders.AddRange(
            plan.Orders.Select(order => order is Order.StartContainer start ? start with { StartBefore = startBefore } : order));
        if (plan.Status is { } status && state.Desired is { } desired)
        {
            byte[] shown = HiveJson.Write(status);
            if (state.Status is null || !shown.AsSpan().SequenceEqual(state.Shown))
            {
                (state.Status, state.Shown) = (status, shown);
                state.Desired = desired with { Pod = desired.Pod with { Status = status } };
            }
        }
        if (state.Memory.Record.Stage != PodStage.Cleaned) return;
        _pods.Remove(state.Uid);
        if (state.Wanted && state.Desired is not null) _finished.Add(state.Uid);
        _persist.Add(new JournalEntry.Forgotten(state.Uid));
        if (state.Successor is { } successor) Accept(successor);
    }

    /// <summary>Other pods matter only to a pod that is being resized, or that no scheduler has placed.</summary>
    private NodeFacts FactsFor(PodState state)
    {
        if (state is { Memory.Record.Stage: PodStage.Accepted, Desired: { } fresh } && AdmissionRules.SkippedScheduler(fresh))
        {
            IEnumerable<PodState> admitted = _pods.Values.Where(other =>
                other is { Wanted: true, Desired.Deleting: false, Memory.Record: { Stage: > PodStage.Accepted, Terminal: null } });
            return _node with { Neighbours = [.. admitted.Select(other => other.Desired!.Pod)] };
        }
        if (_node.Room is not { } room || state.Desired is not { } pod || !ResizeRules.IsPending(pod.Pod)) return _node;
        foreach (PodState other in _pods.Values)
        {
            if (other == state || other.Desired is null || other.Memory.Record.Terminal is not null) continue;
            (long cpu, long memory) = ResizeRules.Use(other.Desired.Pod);
            room = room with { UsedMilliCpu = room.UsedMilliCpu + cpu, UsedMemory = room.UsedMemory + memory };
        }
        return _node with { Room = room };
    }

    private StatusBatch? NextReport()
    {
        if (_batchInFlight is not null || _session.IsNone) return null;
        var reports = ImmutableArray.CreateBuilder<PodReport>();
        foreach (PodState state in _pods.Values)
        {
            if (reports.Count == DroneLimits.StatusesPerBatch) break;
            if (state.Desired is not { } desired || !state.Wanted || state.Status is not { } status || state.Memory.Released) continue;
            bool removed = desired.Deleting && state.Memory.Record.Stage >= PodStage.Stopped;
            bool isShown = state.Acknowledged is { } last && last.AsSpan().SequenceEqual(state.Shown);
            if (isShown && !removed && !state.MayBeReplaced) continue;
            // A pod from the journal: its status in the API is not known yet, and is needed to compute the new one.
            if (!desired.IsStatic && state.Acknowledged is null) continue;
            if ((desired.IsStatic ? _static.MirrorOf(desired) : state.Uid) is not { } known) continue;
            state.Sent = state.Shown;
            state.SentAs = known;
            state.SentRemoved = removed;
            reports.Add(new PodReport(known, desired.Namespace, desired.Name, status, removed));
        }
        if (reports.Count == 0) return null;
        _batchInFlight = ++_lastBatch;
        return new StatusBatch(_lastBatch, _session, reports.ToImmutable());
    }

    /// <summary>Everything that the drone knows about one pod.</summary>
    private sealed class PodState(PodUid uid)
    {
        public PodUid Uid => uid;
        public DesiredPod? Desired { get; set; }
        public bool Wanted { get; set; } = true;
        public ObservedPod? Observed { get; set; }
        public PodMemory Memory { get; set; } = PodMemory.New;
        public PodRecord? Persisted { get; set; }
        public PodStatus? Status { get; set; }

        /// <summary>
        /// The status as JSON: what the API should show, what it is known to show, and what is
        /// being sent.
        /// </summary>
        public byte[] Shown { get; set; } = [];
        public byte[]? Acknowledged { get; set; }
        public byte[]? Sent { get; set; }
        public bool SentRemoved { get; set; }

        /// <summary>The UID of the pod in the API. For a manifest pod, the UID of its mirror.</summary>
        public PodUid SentAs { get; set; }

        /// <summary>
        /// True for a fenced pod after the session's deadline has passed, and for each pod after a removal of the node,
        /// until the queens accept its status.
        /// They may have started it elsewhere, and the watch of pods may not have said so yet.
        /// </summary>
        public bool MayBeReplaced { get; set; }

        /// <summary>The same pod as the API shows it again. It starts anew when nothing is left of this one.</summary>
        public DesiredPod? Successor { get; set; }
        public bool Dirty { get; set; } = true;
        public HostTime? WakeAt { get; set; }
    }
}
