using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using Hive.Objects;
using Hive.Store;

namespace Hive.Control.Tests;

/// <summary>
/// A cluster in one thread, with the real store and the real control node. The log is a counter,
/// and the clock is a number. Users and drones write objects directly; batches of the control plane
/// are applied in order, each as one entry.
/// </summary>
internal sealed class Cluster
{
    private readonly Queue<RevisionChanges> _feed = new();
    private ulong _index;
    private long _uids;

    public Cluster(ControlLimits? limits = null, params IController[] controllers) : this(limits, null, controllers)
    {
    }

    private Cluster(ControlLimits? limits, IControlObserver? observer, IController[] controllers)
    {
        Limits = (limits ?? ControlLimits.Default) with { Rethrow = true };
        Store.Changed += _feed.Enqueue;
        Controllers = controllers.Length > 0 ? [.. controllers] : StandardControllers.Create(Limits).Controllers;
        Node = new ControlNode(new ControllerCatalog(Controllers), Limits, Store.Snapshot, observer);
        Apply(new MutateCommand(new PutOperation(new ObjectKey(Resources.Namespaces, "", "default").ToStoreKey(),
            HiveJson.Write(Samples.Namespace("default")))));
        _feed.Clear();
    }

    public static Cluster ObservedBy(IControlObserver observer, params IController[] controllers) => new(null, observer, controllers);

    public KeyValueStore Store { get; } = new();
    public ControlLimits Limits { get; }
    public ImmutableArray<IController> Controllers { get; }
    public ControlNode Node { get; }
    public Term Term { get; private set; } = new(1);

    /// <summary>Both clocks. The wall clock starts at 2026-01-01.</summary>
    public Stamp Now { get; private set; } = new(new LogTime(TimeSpan.TicksPerSecond),
        new WallTime(new DateTime(2026, 1, 1, 0, 0, 1, DateTimeKind.Utc).Ticks));

    /// <summary>Called after each revision with a view of the model.</summary>
    public Action<IView>? AtEveryRevision { get; set; }

    /// <summary>
    /// The response of the API server to a path; null for "not found". Without this function,
    /// requests are not answered.
    /// </summary>
    public Func<string, string?>? Api { get; set; }

    public IView View => Node.ViewIn(Term);

    public static Cluster Leading(params IController[] controllers)
    {
        var cluster = new Cluster(null, controllers);
        cluster.Lead();
        return cluster;
    }

    public void Lead()
    {
        Term = Term.Next;
        Apply(ReadOnlyMemory<byte>.Empty);
        if (Node.Model.At == Revision.Zero) Node.Step(new ControlInput.Rebuilt(Store.Snapshot()));
        Feed();
        Node.Step(new ControlInput.Lead(Term, Store.Revision, Now));
    }

    public ApplyResult Apply(Command command)
    {
        var buffer = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(command, buffer);
        return Apply(buffer.WrittenMemory);
    }

    public ApplyResult Apply(ReadOnlyMemory<byte> entry) => Store.Apply(new LogIndex(++_index), Term, Now, entry);

    public void Advance(TimeSpan span)
    {
        Now = new Stamp(Now.Log + span, new WallTime(Now.Wall.Ticks + span.Ticks));
        Node.Step(new ControlInput.Tick(Now));
    }

    /// <summary>The wall clock jumps, and log time does not.</summary>
    public void MoveWallClock(TimeSpan span)
    {
        Now = Now with { Wall = new WallTime(Now.Wall.Ticks + span.Ticks) };
        Node.Step(new ControlInput.Tick(Now));
    }

    /// <summary>Sends all applied changes to the model.</summary>
    public void Feed()
    {
        while (_feed.TryDequeue(out var changes))
        {
            Node.Step(new ControlInput.Applied([changes]));
            AtEveryRevision?.Invoke(View);
        }
    }

    /// <summary>Answers for the webhooks of the cluster.</summary>
    public Func<PlanReview, ControlInput.Reviewed> Webhooks { get; set; } = review => review.Unchanged;

    /// <summary>
    /// Applies the writes of the control plane until there are no more. Returns the number of
    /// batches.
    /// </summary>
    public int Settle(int most = 2_000)
    {
        int batches = 0;
        for (int turn = 0; turn < most; turn++)
        {
            Feed();
            Node.Step(new ControlInput.Tick(Now));
            var ready = Node.TakeReady();
            foreach (var review in ready.Review) Node.Step(Webhooks(review));
            if (!Answer(ready.Ask) && ready.Propose.IsEmpty && Node.IsQuiet(Now.Log) && _feed.Count == 0)
            {
                // Short pauses after conflicts are included, but deadlines of seconds are not.
                if (ready.WakeAt is not { } due || due - Now.Log > TimeSpan.FromMilliseconds(500)) return batches;
                Advance(due - Now.Log);
                continue;
            }
            foreach (var batch in ready.Propose)
            {
                batches++;
                Decide(batch);
            }
        }
        throw new InvalidOperationException("the control plane does not come to rest");
    }

    private bool Answer(IReadOnlyList<string> paths)
    {
        if (Api is null) return false;
        foreach (string path in paths)
        {
            string? body = Api(path);
            Node.Step(new ControlInput.Answered(new ApiAnswer(path, body is null ? 404 : 200,
                Encoding.UTF8.GetBytes(body ?? """{"message":"the server could not find the requested resource"}"""), Now.Log)));
        }
        return paths.Count > 0;
    }

    public ControlBatchResult Decide(ControlBatchCommand batch)
    {
        var applied = Apply(batch);
        var result = (ControlBatchResult)applied.Result!;
        Feed();
        var fate = applied.Error == StoreError.Fenced ? BatchFate.Fenced : BatchFate.Applied;
        Node.Step(new ControlInput.Decided(new BatchResult(batch.Header.Leadership, batch.Header.Sequence, fate,
            applied.Revision, result.Outcomes)));
        return result;
    }

    /// <summary>
    /// Moves the time forward in steps. After each step the control plane and the drones do their
    /// work.
    /// </summary>
    public void Run(int seconds, Action? each = null)
    {
        for (int i = 0; i < seconds; i++)
        {
            each?.Invoke();
            Settle();
            Advance(TimeSpan.FromSeconds(1));
        }
        Settle();
    }

    // ---- users and drones --------------------------------------------------------------------------------

    public T Put<T>(T value) where T : HiveObject
    {
        var key = new ObjectKey(Resources.Of<T>(), value.Metadata.Namespace, value.Metadata.Name);
        var metadata = value.Metadata;
        if (metadata.Uid.Length == 0) metadata = metadata with { Uid = $"uid-{++_uids}" };
        if (metadata.CreationTimestamp is null) metadata = metadata with { CreationTimestamp = Now.Wall.ToTime() };
        if (metadata.Generation == 0) metadata = metadata with { Generation = 1 };
        // The API server stores objects with defaults.
        value = (T)KindOf<T>.Definition.WithDefaults(value with { Metadata = metadata });
        ImmutableArray<ReadOnlyMemory<byte>> bumps =
            value is Hive.Objects.Node node ? [Encoding.UTF8.GetBytes(HiddenKeys.NodeEpoch(node.Name))] : [];
        Apply(new MutateCommand(new PutOperation(key.ToStoreKey(), HiveJson.Write(value)), Bumps: bumps));
        Feed();
        return value;
    }

    /// <summary>Writes a pod as the sub-resource <c>resize</c> does.</summary>
    public void Resize(Pod pod)
    {
        var put = new PutOperation(new ObjectKey(Resources.Pods, pod.Namespace, pod.Name).ToStoreKey(), HiveJson.Write(pod));
        Apply(new MutateCommand(put, Bumps: [Encoding.UTF8.GetBytes(HiddenKeys.NodeEpoch(pod.Spec.NodeName))]));
        Feed();
    }

    public void PutRaw(string key, string json)
    {
        Apply(new MutateCommand(new PutOperation(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(json))));
        Feed();
    }

    public void DeleteRaw(string key)
    {
        Apply(new MutateCommand(new DeleteOperation(Encoding.UTF8.GetBytes(key))));
        Feed();
    }

    public T Change<T>(string ns, string name, Func<T, T> change) where T : HiveObject
    {
        var changed = change(Get<T>(ns, name));
        return Put(changed);
    }

    /// <summary>As <see cref="Change"/>, for a change of the spec, which increments the generation.</summary>
    public T ChangeSpec<T>(string ns, string name, Func<T, T> change) where T : HiveObject =>
        Change<T>(ns, name,
            old => change(old) is var next
                ? next with { Metadata = next.Metadata with { Generation = next.Metadata.Generation + 1 } }
                : old);

    public void Remove<T>(string ns, string name) where T : HiveObject
    {
        var key = new ObjectKey(Resources.Of<T>(), ns, name);
        ImmutableArray<ReadOnlyMemory<byte>> bumps =
            typeof(T) == typeof(Hive.Objects.Node) ? [Encoding.UTF8.GetBytes(HiddenKeys.NodeEpoch(name))] : [];
        Apply(new MutateCommand(new DeleteOperation(key.ToStoreKey()), Bumps: bumps));
        Feed();
    }

    public T Get<T>(string ns, string name)
        where T : HiveObject => Find<T>(ns, name) ?? throw new InvalidOperationException($"no {typeof(T).Name} {ns}/{name}");

    public T? Find<T>(string ns, string name) where T : HiveObject => View.Find<T>(ns, name)?.Value;

    public List<T> All<T>(string? ns = null) where T : class => View.All<T>(ns).Select(stored => stored.Value).ToList();

    public List<Pod> LivingPods => All<Pod>().Where(PodStatuses.IsActive).ToList();
}
