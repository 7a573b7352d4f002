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
public sealed class PlanBuilder(IView view, Stamp now, string component)
{
    /// <summary>
    /// Pause after admission refused an object. It may be allowed later (because of a quota or a
    /// service account) without a change that wakes the controller.
    /// </summary>
    internal static readonly TimeSpan RefusedAgainAfter = TimeSpan.FromSeconds(5);

    private static readonly Status StoreFull = new()
    {
        Code = 507,
        Reason = "InsufficientStorage",
        Message = "database space exceeded: the store is full; see `hive status`",
    };

    /// <summary>In a nearly full store, a few copies of a larger template could take the last room of all namespaces.</summary>
    private const int LargestInLowSpace = 64 << 10;

    private static readonly Status TooLarge =
        StoreFull with { Message = "the store is nearly full, and this object has more than 64 KiB; see `hive status`" };

    private readonly Writer _writer = new("system:kube-controller-manager", ["system:authenticated"]);
    private readonly List<HiveObject> _created = [];
    private readonly List<Write> _writes = [];
    private readonly HashSet<ObjectKey> _written = [];
    private readonly List<Pin> _pins = [];
    private readonly List<ObjectKey> _forWebhooks = [];
    private readonly SortedSet<string> _bumps = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, (ObjectKey Key, Event Value)> _events = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _asks = new(StringComparer.Ordinal);
    private LogTime? _lookAgainAt;
    private long _bytes;

    /// <summary>
    /// True if the plan has reached its maximum size. The rest follows in the next reconcile.
    /// </summary>
    public bool IsFull => _writes.Count >= ControlLimits.Default.WritesPerPlan || _bytes >= ControlLimits.Default.PlanBytes;

    /// <summary>See <see cref="Plan.IsDivisible"/>.</summary>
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

    /// <summary>Why admission refused an object that should be created. Null if it refused none.</summary>
    public Status? Refusal { get; private set; }

    /// <summary>
    /// Creates an object with the same rules as for users: defaults, admission, validation. Returns
    /// the object that will be stored. Null if it was refused (see <see cref="Refusal"/>).
    /// </summary>
    public T? Create<T>(T value) where T : HiveObject
    {
        var kind = KindOf<T>.Definition;
        var key = new ObjectKey(kind.QualifiedResource, value.Metadata.Namespace, value.Metadata.Name);
        var call = new AdmissionCall(kind, null, value, "", _writer, new ViewReader(view, _created), NewUid(key), Time);
        Status? noSpace = view.Space == SpaceLevel.Exhausted ? StoreFull : null;
        if (view.Space != SpaceLevel.Plenty && ObjectCodec.Encode(value).Length > LargestInLowSpace) noSpace ??= TooLarge;
        if ((noSpace ?? view.Refusals.Values.FirstOrDefault() ?? view.Admission.Admit(call)) is { } refused)
        {
            // If the namespace is being deleted, its objects are deleted, too. So there is nothing to report or to wait for.
            if (view.Find<Namespace>("", key.Namespace) is { IsTerminating: true }) return null;
            // A generated name changes with each attempt. Replace it by its prefix, so that the same error always has the same
            // text.
            Refusal = value.Metadata.GenerateName is { Length: > 0 } prefix ? refused
                with
            { Message = refused.Message.Replace(value.Metadata.Name, prefix, StringComparison.Ordinal) } : refused;
            LookAgain(now.Log + RefusedAgainAfter);
            return null;
        }
        Invariant.Check(_written.Add(key), $"{key} is written twice");
        foreach (var reliance in call.Reliances)
        {
            if (reliance.Name.Length > 0) Pin(new ObjectKey(reliance.Kind.QualifiedResource, reliance.Namespace, reliance.Name));
            else if (new Pin.Collection(reliance.Kind.QualifiedResource, reliance.Namespace, view.At) is var pin && !_pins.Contains(pin))
            {
                _pins.Add(pin);
            }
        }
        _bumps.UnionWith(call.Bumps);
        _bytes += ObjectCodec.Encode(call.New).Length;
        _created.Add(call.New);
        if (WebhookOrder.IsNeeded(call)) _forWebhooks.Add(key);
        _writes.Add(new Write.Create(key, call.New));
        return (T)call.New;
    }

    /// <summary>
    /// Records that the controller itself holds back a creation, and tells users once, even if the
    /// plan has no other write.
    /// </summary>
    public void HoldBack(Stored owner, string reason, string why)
    {
        Refusal = new Status { Code = 403, Reason = StatusReason.Forbidden, Message = why };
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
    public bool Replace(Stored old, HiveObject value, bool specChanged = false)
    {
        if (specChanged) value = value with { Metadata = value.Metadata with { Generation = old.Metadata.Generation + 1 } };
        // Adopting or releasing a pod must not change whether it is fenced.
        if (value is Pod pod && old.Object is Pod { Spec.NodeName.Length: > 0 } bound) value = Fencing.Kept(bound, pod);
        if (ObjectCodec.SameBytes(old.Object!, value)) return false;
        Invariant.Check(_written.Add(old.Key), $"{old.Key} is written twice");
        _writes.Add(new Write.Replace(old.Key, old.ModifiedAt, value));
        return true;
    }

    /// <summary>
    /// Like <see cref="Replace"/>, for a value that certainly differs. Skips the comparison.
    /// </summary>
    public void Change(Stored old, HiveObject value)
    {
        Invariant.Check(_written.Add(old.Key), $"{old.Key} is written twice");
        _writes.Add(new Write.Replace(old.Key, old.ModifiedAt, value));
    }

    /// <summary>Removes the record at once.</summary>
    public void Remove(Stored old)
    {
        Invariant.Check(_written.Add(old.Key), $"{old.Key} is written twice");
        _writes.Add(new Write.Remove(old.Key, old.ModifiedAt));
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
        _events[eventKey.Name + "/" + eventKey.Namespace] = (eventKey, value);
    }

    public Plan Build()
    {
        if (_writes.Count == 0)
        {
            return _lookAgainAt is null && _asks.Count == 0 ? Plan.Nothing : Plan.Nothing
                with
            { LookAgainAt = _lookAgainAt, Asks = [.. _asks] };
        }
        foreach (var (key, value) in _events.Values)
        {
            if (_written.Add(key)) _writes.Add(new Write.Put(key, value));
        }
        return new Plan([.. _writes], [.. _pins], [.. _bumps], _lookAgainAt)
        {
            Asks = [.. _asks],
            ForWebhooks = [.. _forWebhooks],
            IsDivisible = IsDivisible,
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
