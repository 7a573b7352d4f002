using System.Collections.Immutable;
using Hive.Admission;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control;

/// <summary>
/// Collects the writes of one reconcile. Provides for controllers what the API server provides for
/// users: UIDs, timestamps, generations, and the rules for deletion. Drops writes that would change
/// nothing.
/// </summary>
/// <remarks>A refused write cancels all writes and events of the plan, or of the enclosing
/// <see cref="Try"/>. The key is reconciled again later, and gets a warning unless the controller
/// reports the refusal itself. So a controller cannot drop a refusal, or tell of a write that did not happen.</remarks>
public sealed class PlanBuilder(IView view, Stamp now, string component)
{
    /// <summary>
    /// Pause after admission refused an object. It may be allowed later (because of a quota or a
    /// service account) without a change that wakes the controller.
    /// </summary>
    internal static readonly TimeSpan RefusedAgainAfter = TimeSpan.FromSeconds(5);

    private const string StoreFull = "database space exceeded: the store is full; see `hive status`";

    /// <summary>In a nearly full store, a few copies of a larger template could take the last room of all namespaces.</summary>
    private const int LargestInLowSpace = 64 << 10;

    private const string TooLarge = "the store is nearly full, and this object has more than 64 KiB; see `hive status`";

    private readonly List<HiveObject> _created = [];
    private readonly List<Write> _writes = [];
    private readonly HashSet<ObjectKey> _written = [];
    private readonly List<Pin> _pins = [];
    private readonly List<ObjectKey> _forWebhooks = [];
    private readonly SortedSet<string> _bumps = new(StringComparer.Ordinal);
    private readonly List<Write.Put> _events = [];
    private readonly List<Refusal> _unreported = [];
    private readonly SortedSet<string> _asks = new(StringComparer.Ordinal);
    private LogTime? _lookAgainAt;
    private long _bytes;
    private int _policyRunsOfPods;

    /// <summary>Only the first <see cref="_counted"/> are in <see cref="_bytes"/>. Most plans end before their size is needed.</summary>
    private readonly List<HiveObject> _replacements = [];
    private int _counted;

    /// <summary>The refusal that cancels the current <see cref="Try"/>, or the whole plan.</summary>
    private Refusal? _cancelledBy;

    /// <summary>The last created pod. Further pods of its template have the same owners and size.</summary>
    private (Pod Submitted, IReadOnlyList<ManagedFieldsEntry> Owners, int Bytes)? _lastPod;

    /// <summary>The author of the following writes. A controller that stands for several of Kubernetes' changes it.</summary>
    public ControllerWriter Writer { get => field ??= ControllerUsers.Of(component); set; }

    /// <summary>
    /// True if the plan has reached its maximum size. The rest follows in the next reconcile.
    /// </summary>
    public bool IsFull => _writes.Count >= ControlLimits.Default.WritesPerPlan || CountBytes() >= ControlLimits.Default.PlanBytes;

    /// <summary>False if the plan is full, or if its pods have used up its runs of mutating policies.</summary>
    public bool HasRoomForPod => !IsFull && _policyRunsOfPods < ControlLimits.Default.PolicyRunsPerPlan;

    /// <summary>True if the writes do not depend on each other. A refusal then cancels only its own write.</summary>
    public bool IsDivisible { get; init; }

    /// <summary>See <see cref="Plan.IsFact"/>.</summary>
    public bool IsFact { get; init; }

    /// <summary>Number of writes so far, without events.</summary>
    public int Count => _writes.Count;

    /// <summary>The current time in whole seconds, as used in objects.</summary>
    public Time Time { get; } = now.Wall.ToTime();

    /// <summary>
    /// A new unique UID. It is derived from term, revision, time and key, so no other decision can
    /// produce it.
    /// </summary>
    public string NewUid(in ObjectKey key) => StableHash.Uuid(key.ToString(), $"{view.Term}/{view.At}/{now.Log.Ticks}");

    /// <summary>The last refused creation, or else the last refusal of any write. Null if there was none.</summary>
    public Refusal? Refusal { get; private set; }

    /// <summary>
    /// Plans writes without which the rest of the plan is still right. If one is refused, all of
    /// them and their events are cancelled, and the refusal is returned.
    /// </summary>
    public Refusal? Try(Action writes)
    {
        var (outer, written, created, told) = (_cancelledBy, _writes.Count, _created.Count, _events.Count);
        var (bytes, counted, replaced) = (_bytes, _counted, _replacements.Count);
        _cancelledBy = null;
        writes();
        (Refusal? refusal, _cancelledBy) = (_cancelledBy, outer);
        if (refusal is null) return null;
        _written.ExceptWith(_writes.Skip(written).Select(write => write.Key));
        _writes.RemoveRange(written, _writes.Count - written);
        _created.RemoveRange(created, _created.Count - created);
        _replacements.RemoveRange(replaced, _replacements.Count - replaced);
        (_bytes, _counted) = (bytes, counted);
        _events.RemoveRange(told, _events.Count - told);
        if (!refusal.IsExpected) _unreported.Add(refusal);
        return refusal;
    }

    /// <summary>Reports a refusal with the warning that Kubernetes gives, even if the plan has no other write.</summary>
    public void Report(Refusal refusal, Stored about, string reason, string message)
    {
        if (!_unreported.Remove(refusal)) return;
        Write.Put? warning = EventWriting.Warn(view, about.Key, about.Object!, reason, message, component, now);
        if (warning is null) Tell(about, EventWriting.Warning, reason, message);
        else if (!IsFull && _written.Add(warning.Key)) _writes.Add(warning);
    }

    /// <summary>Returns the message of a refusal for a condition, which then takes the place of the warning.</summary>
    public string ReportInStatus(Refusal refusal)
    {
        _unreported.Remove(refusal);
        return refusal.Message;
    }

    private void Refuse(Refusal refusal)
    {
        if (!IsDivisible) _cancelledBy ??= refusal;
        if (refusal.IsExpected) return;
        if (IsDivisible) _unreported.Add(refusal);
        if (refusal.Reason == Refusal.FailedCreate || Refusal?.Reason != Refusal.FailedCreate) Refusal = refusal;
        LookAgain(RefusedAgainAfter);
    }

    /// <summary>
    /// Creates an object with the same rules as for users: field owners, defaults, admission,
    /// validation. Returns the object that will be stored, unless the write is cancelled.
    /// </summary>
    public T Create<T>(T value) where T : HiveObject
    {
        var kind = KindOf<T>.Definition;
        var key = new ObjectKey(kind.QualifiedResource, value.Metadata.Namespace, value.Metadata.Name);
        var cluster = new ViewReader(view, _created);
        bool isLikeLast = value is Pod next && _lastPod is { } last && AreAlike(last.Submitted, next);
        var sibling = isLikeLast ? _lastPod : null;
        var owners = sibling?.Owners ?? ControllerWrites.OwnersAfter(new ControllerWrite(null, value, Writer), cluster, Time);
        var call = new AdmissionCall(
            kind, null, ControllerWrites.WithOwners(value, owners), "", Writer.In(view.Settings), cluster, NewUid(key), Time);
        if (Admit(key, value, call) is { } refused)
        {
            bool isLeaving = view.Find<Namespace>("", key.Namespace) is { IsTerminating: true };
            Refuse(new Refusal(key, value, Refusal.FailedCreate, refused) { IsExpected = isLeaving });
            return value;
        }
        foreach (var reliance in call.Reliances)
        {
            if (reliance.Name.Length > 0) Pin(new ObjectKey(reliance.Kind.QualifiedResource, reliance.Namespace, reliance.Name));
            else if (new Pin.Collection(reliance.Kind.QualifiedResource, reliance.Namespace, view.At) is var pin && !_pins.Contains(pin))
            {
                _pins.Add(pin);
            }
        }
        _bumps.UnionWith(call.Bumps);
        int bytes = sibling?.Bytes ?? ObjectCodec.Encode(call.New).Length;
        _bytes += bytes;
        if (value is Pod pod)
        {
            _lastPod = (pod, owners, bytes);
            _policyRunsOfPods += call.PolicyRuns;
        }
        _created.Add(call.New);
        if (WebhookOrder.IsNeeded(call)) _forWebhooks.Add(key);
        Add(new Write.Create(key, call.New, value) { Writer = Writer });
        return (T)call.New;
    }

    /// <summary>Returns why the creation is refused, or null.</summary>
    private string? Admit(in ObjectKey key, HiveObject value, AdmissionCall call)
    {
        if (view.Space == SpaceLevel.Exhausted) return StoreFull;
        if (view.Space != SpaceLevel.Plenty && ObjectCodec.Encode(value).Length > LargestInLowSpace) return TooLarge;
        if (!view.Refusals.IsEmpty && view.Refusals.TryGetValue(Attempt.ToCreate(key, value), out string? earlier)) return earlier;
        return view.Admission.Admit(call) is { } refused ? Refusal.MessageOf(refused, value) : null;
    }

    private static bool AreAlike(Pod left, Pod right) => ReferenceEquals(left.Spec, right.Spec)
        && left.Metadata.Labels.Equals(right.Metadata.Labels) && left.Metadata.Annotations.Equals(right.Metadata.Annotations)
        && left.Metadata.Finalizers.SequenceEqual(right.Metadata.Finalizers)
        && left.Metadata.OwnerReferences.SequenceEqual(right.Metadata.OwnerReferences);

    /// <summary>
    /// Records that the controller itself holds back a creation, and tells users once, even if the
    /// plan has no other write.
    /// </summary>
    public void HoldBack(Stored owner, string reason, string why)
    {
        Refusal = new Refusal(owner.Key, owner.Object!, Refusal.FailedCreate, why);
        LookAgain(now.Log + RefusedAgainAfter);
        TellOnce(owner, EventWriting.Warning, reason, why);
    }

    /// <summary>Creates an event even if the plan has no other write, unless the same event exists.</summary>
    public void TellOnce(Stored about, string type, string reason, string message)
    {
        var (key, told) = EventWriting.Compose(view, about.Key, about.Object!, type, reason, message, component, now);
        if (view.Find(key) is null && view.Space != SpaceLevel.Exhausted && _written.Add(key)) _writes.Add(new Write.Put(key, told));
    }

    /// <summary>
    /// Replaces an object. Increases its generation only if <paramref name="specChanged"/> is set.
    /// Drops the write if no byte changes.
    /// </summary>
    /// <param name="subresource">See <see cref="ControllerWrite.Subresource"/>.</param>
    public bool Replace(Stored old, HiveObject value, bool specChanged = false, string subresource = "")
    {
        HiveObject present = old.Object!;
        if (specChanged) value = value with { Metadata = value.Metadata with { Generation = old.Metadata.Generation + 1 } };
        // Adopting or releasing a pod must not change whether it is fenced.
        if (value is Pod pod && present is Pod { Spec.NodeName.Length: > 0 } bound) value = Fencing.Kept(bound, pod);
        value = ControllerWrites.WithOwners(value, present.Metadata.ManagedFields);
        if (ObjectCodec.SameBytes(present, value)) return false;
        var write = new ControllerWrite(present, value, Writer) { Subresource = subresource };
        value = ControllerWrites.WithOwners(value, ControllerWrites.OwnersAfter(write, new ViewReader(view, []), Time));
        int planned = _writes.Count;
        Add(old, write.IsDeletion, new Write.Replace(old.Key, old.ModifiedAt, value) { Writer = Writer, Subresource = subresource });
        if (_writes.Count > planned) _replacements.Add(value);
        return true;
    }

    /// <summary>False if the plan is full. The key is then reconciled again at once.</summary>
    public bool HasRoomOrLooksAgain()
    {
        if (IsFull) LookAgainNow();
        return !IsFull;
    }

    private long CountBytes()
    {
        while (_counted < _replacements.Count) _bytes += ObjectCodec.Encode(_replacements[_counted++]).Length;
        return _bytes;
    }

    /// <summary>Sets the replicas through the sub-resource <c>scale</c>. The schema of a custom resource can refuse the number.</summary>
    public void Scale(Stored old, KindDefinition kind, int replicas)
    {
        HiveObject present = old.Object!, scaled = kind.WithReplicas(present, replicas);
        var causes = kind is CustomKind ? kind.ValidateUpdate(kind.WithDefaults(scaled), kind.WithDefaults(present)) : [];
        if (causes.Count == 0) Replace(old, scaled, specChanged: true, "scale");
        else Refuse(new Refusal(old.Key, present, Refusal.FailedUpdate, kind.InvalidStatus(old.Key.Name, causes).Message));
    }

    /// <summary>
    /// Like <see cref="Replace"/>, for bindings and facts. Skips the comparison, and changes no field owner.
    /// </summary>
    public void Change(Stored old, HiveObject value) =>
        Add(old, isDeletion: false, new Write.Replace(old.Key, old.ModifiedAt, value) { Writer = Writer });

    /// <summary>Removes the record at once.</summary>
    public void Remove(Stored old) => Add(old, isDeletion: true, new Write.Remove(old.Key, old.ModifiedAt) { Writer = Writer });

    /// <summary>Stores a controller's own state, outside of the users' objects. Drops the write if nothing changes.</summary>
    public void Note(in ObjectKey key, string text)
    {
        var old = view.Find<TextRecord>(key);
        if (old?.Value.Text != text) Add(new Write.Note(key, old?.ModifiedAt ?? Revision.Zero, text));
    }

    private void Add(Stored old, bool isDeletion, Write write)
    {
        var attempt = Attempt.ToChange(old.Key, isDeletion);
        if (view.Refusals.IsEmpty || !view.Refusals.TryGetValue(attempt, out string? refused)) Add(write);
        else Refuse(new Refusal(old.Key, old.Outline!, attempt.Failure, refused));
    }

    private void Add(Write write)
    {
        Invariant.Check(_written.Add(write.Key), $"{write.Key} is written twice");
        _writes.Add(write);
    }

    /// <summary>Requests the deletion with the same rules as for users (<see cref="Deletion"/>).</summary>
    public DeletionResult Delete(Stored old, long? graceSeconds = null) => Delete(old, old.Object!, graceSeconds);

    /// <summary>Like <see cref="Delete(Stored, long?)"/>, and changes the object in the same write.</summary>
    public DeletionResult Delete(Stored old, HiveObject changed, long? graceSeconds = null)
    {
        var marked = Deletion.Request(changed, new DeleteOptions { GracePeriodSeconds = graceSeconds }, Time);
        if (!Deletion.IsDue(marked)) return Replace(old, marked) ? DeletionResult.Requested : DeletionResult.AlreadyRequested;
        Remove(old);
        return DeletionResult.Removed;
    }

    /// <summary>
    /// The plan takes effect only if this record does not change or appear before the commit.
    /// </summary>
    public void Pin(in ObjectKey key) => _pins.Add(new Pin.Unchanged(key, view.Find(key)?.ModifiedAt ?? Revision.Zero));

    /// <summary>
    /// The plan takes effect only if this record is not deleted before the commit, even if another
    /// gets the same name.
    /// </summary>
    public void PinIncarnation(Stored stored) => PinOnce(new Pin.Incarnation(stored.Key, stored.CreatedAt));

    public void PinHidden(string name, Revision bumpedAt) => PinOnce(new Pin.Hidden(name, bumpedAt));

    public void Bump(string hidden) => _bumps.Add(hidden);

    /// <summary>Reconciles the key again at this time, unless something wakes it earlier.</summary>
    public void LookAgain(LogTime at)
    {
        if (_lookAgainAt is not { } earlier || at < earlier) _lookAgainAt = at;
    }

    /// <summary>Reconciles the key again after this pause, unless something wakes it earlier.</summary>
    public void LookAgain(TimeSpan pause) => LookAgain(now.Log + pause);

    /// <summary>Like <see cref="LookAgain(LogTime)"/>, for deadlines in objects, which are wall-clock times.</summary>
    public void LookAgain(Time at) => LookAgain(now.Log + TimeSpan.FromTicks(Math.Max(1, at.ToWall().Ticks - now.Wall.Ticks)));

    /// <summary>The timers of this plan. A timer that still runs reconciles the key again at its end.</summary>
    public Timers Timers => new(this, now, view.Tenure);

    /// <summary>
    /// The API server's answer to a GET of the path. Null if it is being requested; the answer then
    /// wakes the key.
    /// </summary>
    /// <param name="atMost">Maximum age. An older answer is requested again.</param>
    public ApiAnswer? Ask(string path, TimeSpan atMost)
    {
        if (view.Answer(path) is { } known && now.Log - known.At < atMost) return known;
        _asks.Add(path);
        return null;
    }

    private void PinOnce(Pin pin)
    {
        if (!_pins.Contains(pin)) _pins.Add(pin);
    }

    /// <summary>Reconciles the key again at once, because not everything fits in this plan.</summary>
    public void LookAgainNow() => LookAgain(now.Log);

    /// <summary>
    /// Creates an event that tells users what was decided and why. It is written only together with
    /// another write, so a repeated decision without changes does not repeat it. An equal event
    /// increases the count of the existing one.
    /// </summary>
    public void Tell(Stored about, string type, string reason, string message) => Tell(about.Key, about.Object!, type, reason, message);

    /// <inheritdoc cref="Tell(Stored, string, string, string)"/>
    public void Tell(in ObjectKey key, HiveObject about, string type, string reason, string message)
    {
        if (view.Space == SpaceLevel.Exhausted) return;
        var (eventKey, value) = EventWriting.Compose(view, key, about, type, reason, message, component, now);
        _events.Add(new Write.Put(eventKey, value));
    }

    public Plan Build()
    {
        Refusal? unreported = _cancelledBy is { IsExpected: false } ? _cancelledBy : _unreported.FirstOrDefault();
        if (_cancelledBy is not null && _lookAgainAt <= now.Log) _lookAgainAt = now.Log + RefusedAgainAfter;
        if (_writes.Count == 0 || _cancelledBy is not null)
        {
            return _lookAgainAt is null && _asks.Count == 0
                ? Plan.Nothing
                : Plan.Nothing with { LookAgainAt = _lookAgainAt, Asks = [.. _asks], Unreported = unreported };
        }
        foreach (var told in _events)
        {
            if (_written.Add(told.Key)) _writes.Add(told);
        }
        return new Plan([.. _writes], [.. _pins], [.. _bumps], _lookAgainAt)
        {
            Asks = [.. _asks],
            ForWebhooks = [.. _forWebhooks],
            Unreported = unreported,
            IsFact = IsFact,
        };
    }
}

/// <summary>The result of requesting a deletion.</summary>
public enum DeletionResult : byte
{
    /// <summary>It was already requested, and this request changes nothing.</summary>
    AlreadyRequested,

    /// <summary>The object still exists, because it must stop first or has finalizers.</summary>
    Requested,

    Removed,
}
