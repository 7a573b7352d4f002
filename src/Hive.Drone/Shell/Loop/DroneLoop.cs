using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Threading.Channels;
using Hive.Drone.Contracts;
using Hive.Drone.Manifests;
using Hive.Drone.Planning;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Session;
using Hive.Objects;
using Hive.Platform.Loops;
using ManifestProblem = Hive.Objects.Contracts.ManifestProblem;
using SessionRequest = Hive.Objects.Contracts.SessionRequest;

namespace Hive.Drone.Shell;

/// <summary>
/// The owner of <see cref="DroneNode"/>. Collects inputs and carries out the resulting work in
/// the required order: journal, orders, reports. Everything that takes time runs in parallel, and
/// its result becomes an input. The simulator runs this class, so it uses only the given clock and
/// machine, and never leaves its synchronization context.
/// </summary>
internal sealed class DroneLoop
{
    private static readonly TimeSpan LongestNap = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SessionRetry = TimeSpan.FromMilliseconds(500);
    private readonly DroneNode _node;
    private readonly Lock _gate = new();
    private readonly SessionRenewer _renewer;
    private readonly IQueenLink _link;
    private readonly Action<PodEvent> _sendEvent;
    private readonly DroneOptions _options;
    private readonly Channel<DroneInput> _inputs =
        Channel.CreateBounded<DroneInput>(new BoundedChannelOptions(DroneLimits.InputsWaiting) { SingleReader = true });
    private readonly SemaphoreSlim _orderRoom = new(DroneLimits.OrdersAtOnce);
    private readonly SemaphoreSlim _volumeRoom = new(DroneLimits.OrdersAtOnce);
    private readonly SemaphoreSlim _pullRoom = new(DroneLimits.OrdersAtOnce);
    private readonly SemaphoreSlim _probeRoom = new(DroneLimits.ProbesAtOnce);
    private readonly List<Task> _running = [];
    private readonly TaskCompletionSource _halted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _moment;
    private Task? _session;
    private Task? _decision;
    private readonly PodViews _views;
    private bool _runtimeWell = true;
    private string _sessionProblem = "";

    /// <summary>Why the queens refuse the mirrors of static pods, by the pods' full names.</summary>
    private readonly ConcurrentDictionary<string, string> _unshown = new(StringComparer.Ordinal);

    public DroneLoop(
        DroneNode node, IDroneMachine machine, IQueenLink link, PodViews views, Action<PodEvent> sendEvent, DroneOptions options)
    {
        (_node, Machine, _link, _views, _sendEvent, _options) = (node, machine, link, views, sendEvent, options);
        Session = new SessionPublisher(machine, options);
        _renewer = new SessionRenewer(node, _gate, link, machine.Deadline, options, () => machine.Now, Wake) { Removed = Removed };
    }

    /// <summary>The state after the last iteration. Thread-safe.</summary>
    public ImmutableArray<PodView> View => _views.Current;

    public IDroneMachine Machine { get; }

    public SessionPublisher Session { get; }

    public PendingWork Pending { get; } = new();

    /// <summary>Thread-safe.</summary>
    public IReadOnlyList<ManifestProblem> ManifestProblems =>
        [.. Machine.IgnoredManifests, .. _unshown.Select(pod => new ManifestProblem(pod.Key, Runs: true, pod.Value))];

    /// <summary>True while the runtime answers.</summary>
    public bool RuntimeWell => Volatile.Read(ref _runtimeWell);

    /// <summary>
    /// Raised when a session was opened, or when the runtime became available or unavailable. The
    /// node's status must then be sent again.
    /// </summary>
    public event Action? NodeChanged;

    /// <summary>Stops all pods because the machine is shutting down. Returns when they have stopped.</summary>
    public async Task HaltAsync()
    {
        await _inputs.Writer.WriteAsync(new DroneInput.Halt());
        await _halted.Task;
    }

    /// <summary>Requests that the node's status is sent again.</summary>
    public void TellNodeChanged() => NodeChanged?.Invoke();

    /// <summary>Passes on the node's bad conditions. False if the loop has no room for an input now.</summary>
    public bool TryTellConditions(ImmutableArray<string> types) => _inputs.Writer.TryWrite(new DroneInput.Conditions(types));

    public ValueTask TellDevicesAsync(PodUid pod, IReadOnlyList<AssignedDevice> devices, CancellationToken cancellation) =>
        _inputs.Writer.WriteAsync(new DroneInput.DevicesChanged(pod, devices), cancellation);

    public ValueTask EvictAsync(PodUid pod, string message, CancellationToken cancellation) =>
        _inputs.Writer.WriteAsync(new DroneInput.Evicted(pod, message), cancellation);

    /// <summary>The node is registered with this UID, so sessions can be opened.</summary>
    public void Registered(string nodeUid)
    {
        Session.Step(new SessionInput.NodeFound(nodeUid));
        Wake();
    }

    /// <summary>A queen has answered that the node was removed.</summary>
    public void Removed()
    {
        Session.Step(new SessionInput.Removed());
        Wake();
    }

    /// <summary>Runs until cancelled. Then waits for work in progress.</summary>
    public async Task RunAsync(LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        await using ITimer alarm = _options.Clock.CreateTimer(_ => Wake(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Task renewing = OwnAsync(_renewer.RunAsync(cancellation), cancellation);
        Task looking = OwnAsync(LookAsync(cancellation), cancellation);
        Task following = OwnAsync(FollowAsync(cancellation), cancellation);
        Task sources = OwnAsync(FollowSourcesAsync(cancellation), cancellation);
        Task history = OwnAsync(new HistoryKeeper(this, _link, _options).RunAsync(cancellation), cancellation);
        Task manifests = OwnAsync(FollowManifestsAsync(cancellation), cancellation);
        try
        {
            while (await run.IdleAsync(_inputs.Reader.WaitToReadAsync(cancellation)))
            {
                while (_inputs.Reader.TryRead(out DroneInput? input)) Step(input);
                NameStanding standing = Session.Current.Standing;
                Step(new DroneInput.Named(standing));
                if (standing == NameStanding.Asking && _decision is null or { IsCompleted: true })
                {
                    _running.Add(_decision = OwnAsync(WaitForDecisionAsync(cancellation), cancellation));
                }
                DroneReady ready;
                lock (_gate) ready = _node.TakeReady();
                _renewer.BeginTurn();
                Carry(ready, cancellation);
                _renewer.EndTurn();
                TimeSpan nap = ready.WakeAt is { } at ? GracePeriod.Left(at, Machine.Now.Host) : LongestNap;
                alarm.Change(nap < LongestNap ? nap + TimeSpan.FromMilliseconds(1) : LongestNap, Timeout.InfiniteTimeSpan);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The drone is stopping. Its containers continue to run.
            Session.Step(new SessionInput.Stopped());
        }
        Task[] parts = [renewing, looking, following, sources, history, manifests, _session ?? Task.CompletedTask, .. _running];
        await Task.WhenAll(parts).IgnoreFailure();
    }

    private void Step(DroneInput input)
    {
        lock (_gate) _node.Step(input, Machine.Now);
    }

    private void Carry(DroneReady ready, CancellationToken cancellation)
    {
        Machine.Append(ready.PersistFirst);
        bool isRenewed = _renewer.StoreDeadline();
        _running.RemoveAll(t => t.IsCompleted);
        foreach (string notice in ready.Notices) _options.Log.Notice(notice);
        foreach (Order order in ready.Orders) _running.Add(OwnAsync(CarryAsync(order, cancellation), cancellation));
        foreach (PodEvent news in ready.Events) _sendEvent(news);
        // A client may ask for a container's log as soon as the report has arrived.
        _views.Publish([.. _node.Pods.Select(p => new PodView(p.Uid, p.Desired, p.Memory, p.Observed))]);
        if (ready.Report is { } report) _running.Add(OwnAsync(ReportAsync(report, cancellation), cancellation));
        foreach (MirrorOrder mirror in ready.Mirrors) _running.Add(OwnAsync(MirrorAsync(mirror, cancellation), cancellation));
        KeepSession(isRenewed, cancellation);
    }

    private void KeepSession(bool isRenewed, CancellationToken cancellation)
    {
        // Read first: a request that ends after this line may have opened a session that the lines below miss.
        bool isAsking = _session is { IsCompleted: false };
        SessionInput.LeaseSeen lease;
        lock (_gate)
        {
            if (_node.IsHalted) _halted.TrySetResult();
            lease = new SessionInput.LeaseSeen(!_node.Session.IsNone, isRenewed, _node.SessionDeadline, Machine.Now.Host)
            {
                LacksList = !_node.HasList,
                ArePodsConfirmed = !isAsking && _node.ArePodsConfirmed,
            };
        }
        SessionView before = Session.Current;
        Session.Step(lease);
        if (Session.Current.Standing != before.Standing) Wake();
        if (lease.IsGranted && !before.IsGranted) NodeChanged?.Invoke();
        if (before.HasSession && !Session.Current.HasSession) _options.Log.SessionOver(_options.NodeName);
        if (!isAsking && Session.NextRequest() is { } request) _session = OwnAsync(OpenSessionAsync(request, cancellation), cancellation);
    }

    /// <summary>
    /// An unexpected failure of parallel work ends the loop. A drone that continued without that
    /// part would be worse than none.
    /// </summary>
    private async Task OwnAsync(Task work, CancellationToken cancellation)
    {
        try
        {
            await work;
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            return;
        }
        catch (Exception failure)
        {
            _inputs.Writer.TryComplete(failure);
        }
    }

    private async Task CarryAsync(Order order, CancellationToken cancellation)
    {
        // A stop can take as long as a pod's grace period, so it must not wait for other stops.
        SemaphoreSlim? room = order switch
        {
            Order.Probe => _probeRoom,
            // Volumes do not need the engine. They are updated even if it does not answer.
            Order.PrepareVolume => _volumeRoom,
            // A pull can take many minutes. Meanwhile, pods with other images must start.
            Order.EnsureImage { Pull: true } => _pullRoom,
            Order.StopContainer or Order.RunHook => null,
            _ => _orderRoom,
        };
        // With a token, the semaphore would continue on the thread pool. At a stop, the cancelled orders make room.
        if (room is not null) await room.WaitAsync(CancellationToken.None);
        using IDisposable pending = Pending.Begin(() => Describe(order), OrderDeadline.Of(order, Machine.Now.Host));
        // An order that may hang on a volume leaves the loop's thread, and gives up its room after a while.
        TimeSpan? longest = order switch
        {
            Order.CleanUp => DroneLimits.VolumeTurn,
            Order.PrepareVolume { Volume: var volume } when RemoteVolumes.MayBe(volume) => DroneLimits.VolumeTurn,
            Order.StartContainer start when start.Of.Pod.Spec.Volumes.Any(RemoteVolumes.MayBe) => DroneLimits.StartTurn,
            _ => null,
        };
        Task<OrderOutcome> work;
        try
        {
            cancellation.ThrowIfCancellationRequested();
            work = Machine.CarryAsync(order, mayBlock: longest is not null, cancellation);
            await work.WaitAsync(longest ?? Timeout.InfiniteTimeSpan, _options.Clock).IgnoreFailure();
        }
        finally
        {
            room?.Release();
        }
        OrderOutcome outcome = await work;
        await _inputs.Writer.WriteAsync(new DroneInput.Done(order, outcome, NextMoment()), cancellation);
        // Only an observation that starts after this moment may be used for planning.
        if (order is not Order.Probe) Machine.Poke();
    }

    private string Describe(Order order)
    {
        string? pod = View.FirstOrDefault(one => one.Uid == order.Pod)?.Desired?.FullName;
        return $"the order {order.GetType().Name} of pod {pod ?? order.Pod.Value}";
    }

    private async Task ReportAsync(StatusBatch batch, CancellationToken cancellation)
    {
        using IDisposable pending = Pending.Begin("the report of the pods' status");
        LinkAnswer<ImmutableArray<ReportOutcome>> answer = await _link.ReportAsync(_options.NodeName, batch, cancellation);
        if (!answer.Ok)
        {
            _options.Log.StatusNotTaken(batch.Pods.Length, answer.Problem);
            await Task.Delay(DroneLimits.FirstRetry, _options.Clock, cancellation);
        }
        await _inputs.Writer.WriteAsync(new DroneInput.Reported(batch.Number, answer.Ok ? answer.Value : []), cancellation);
    }

    private async Task WaitForDecisionAsync(CancellationToken cancellation)
    {
        while (Session.Current.Standing == NameStanding.Asking)
        {
            await Task.Delay(NodeSession.TickLength, _options.Clock, cancellation);
            Session.Step(new SessionInput.Tick());
        }
        Wake();
    }

    private async Task OpenSessionAsync(SessionRequest request, CancellationToken cancellation)
    {
        using IDisposable pending = Pending.Begin("the request for a session");
        LinkAnswer<SessionGrant> answer = await _link.OpenSessionAsync(_options.NodeName, request, cancellation);
        Session.Step(new SessionInput.Answered(request.NodeUid!, answer.Fate));
        if (answer.Ok)
        {
            _sessionProblem = "";
            _renewer.Opened(answer.Value.Lease);
            return;
        }
        if (answer.Fate == LinkFate.Removed) Removed();
        if (answer.Problem != _sessionProblem) _options.Log.NoSession(_options.NodeName, answer.Problem);
        _sessionProblem = answer.Problem;
        // The node was deleted, or registered again with another UID.
        if (answer.Fate is LinkFate.NotFound or LinkFate.Conflict) NodeChanged?.Invoke();
        await Task.Delay(SessionRetry, _options.Clock, cancellation);
        Wake();
    }

    private async Task LookAsync(CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            long asOf = NextMoment();
            try
            {
                using IDisposable pending = Pending.Begin("the listing of containers");
                ImmutableArray<ObservedPod> pods = await Machine.ObserveAsync(cancellation);
                if (!RuntimeWell)
                {
                    SetRuntimeWell(true);
                    _options.Log.RuntimeAnswers();
                }
                await _inputs.Writer.WriteAsync(new DroneInput.Seen(asOf, pods), cancellation);
            }
            catch (Exception failure) when (failure is RuntimeUnavailableException or IOException or UnauthorizedAccessException)
            {
                if (RuntimeWell)
                {
                    SetRuntimeWell(false);
                    _options.Log.RuntimeSilent(failure.Message);
                }
            }
            await Machine.WaitForChangeAsync(DroneLimits.LookEvery, cancellation);
        }
    }

    private void SetRuntimeWell(bool well)
    {
        Volatile.Write(ref _runtimeWell, well);
        NodeChanged?.Invoke();
    }

    private async Task FollowAsync(CancellationToken cancellation)
    {
        string last = "";
        await foreach (DesiredUpdate news in _link.FollowPodsAsync(_options.NodeName, Machine.Journal.Highest, cancellation))
        {
            if (news.Message is { } message) await _inputs.Writer.WriteAsync(new DroneInput.Wanted(message), cancellation);
            else if (news.Problem != last) _options.Log.CannotFollow(news.Problem);
            last = news.Problem;
        }
    }

    /// <summary>An object that changes all the time rewrites its volumes only once in a round.</summary>
    private async Task FollowSourcesAsync(CancellationToken cancellation)
    {
        await using var watches = new SourceWatches(_link, _options.Log);
        while (!cancellation.IsCancellationRequested)
        {
            using IDisposable pending = Pending.Begin("the update of the watches on ConfigMaps and Secrets");
            await watches.FollowAsync(View.Where(pod => pod is { Desired.IsStatic: false, Memory.Record.Terminal: null })
                .Select(pod => pod.Desired!.Pod));
            await Task.Delay(DroneLimits.LookEvery, _options.Clock, cancellation);
            foreach (var source in watches.TakeChanged())
            {
                await _inputs.Writer.WriteAsync(new DroneInput.SourceChanged(source), cancellation);
            }
        }
    }

    private async Task FollowManifestsAsync(CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            using IDisposable pending = Pending.Begin("the reading of static pods");
            if (Machine.ReadManifests() is { } pods) await _inputs.Writer.WriteAsync(new DroneInput.Manifests(pods), cancellation);
            foreach (string name in _unshown.Keys)
            {
                if (!View.Any(pod => pod.Desired?.FullName == name)) _unshown.TryRemove(name, out _);
            }
            await Task.Delay(DroneLimits.LookEvery, _options.Clock, cancellation);
        }
    }

    private async Task MirrorAsync(MirrorOrder order, CancellationToken cancellation)
    {
        using IDisposable pending = Pending.Begin("the write of a static pod's mirror");
        if (order is MirrorOrder.Delete delete)
        {
            await _link.DeleteMirrorAsync(delete.Namespace, delete.Name, delete.Uid, cancellation);
            return;
        }
        if (order is not MirrorOrder.Create create || Session.Current.NodeUid is not { } uid) return;
        // The node owns the mirrors, so they are deleted together with it.
        var owner = new OwnerReference { ApiVersion = "v1", Kind = "Node", Name = _options.NodeName, Uid = uid, Controller = true };
        LinkAnswer<Pod> answer = await _link.CreateMirrorAsync(create.Pod with
        {
            Metadata = create.Pod.Metadata with { OwnerReferences = [owner] },
        }, cancellation);
        string name = $"{create.Pod.Namespace}/{create.Pod.Name}";
        if (answer.Fate is not (LinkFate.NotFound or LinkFate.Refused))
        {
            _unshown.TryRemove(name, out _);
            return;
        }
        if (answer.Problem != _unshown.GetValueOrDefault(name)) _options.Log.MirrorNotShown(name, answer.Problem);
        _unshown[name] = answer.Problem;
    }

    private long NextMoment() => Interlocked.Increment(ref _moment);

    private void Wake() => _inputs.Writer.TryWrite(new DroneInput.Tick());
}
