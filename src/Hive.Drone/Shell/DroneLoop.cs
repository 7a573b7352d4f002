using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using System.Threading.Channels;
using Hive.Drone.Desired;
using Hive.Drone.Manifests;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Objects;
using ManifestProblem = Hive.Objects.Contracts.ManifestProblem;

namespace Hive.Drone.Shell;

/// <summary>A pod's state after the last iteration, for readers on other threads.</summary>
internal sealed record PodView(PodUid Uid, DesiredPod? Desired, PodMemory Memory, ObservedPod? Observed);

/// <summary>
/// The owner of <see cref="DroneNode"/>. Collects inputs and carries out the resulting work in
/// the required order: journal, orders, reports. Everything that takes time runs in parallel, and
/// its result becomes an input.
/// </summary>
internal sealed class DroneLoop
{
    private static readonly TimeSpan LongestNap = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SessionRetry = TimeSpan.FromMilliseconds(500);
    private readonly DroneNode _node;
    private readonly Lock _gate = new();
    private readonly SessionRenewer _renewer;
    private readonly DroneJournal _journal;
    private readonly IContainerRuntime _runtime;
    private readonly PodSandboxes _sandboxes;
    private readonly OrderCarrier _carrier;
    private readonly IQueenLink _link;
    private readonly EventSender _events;
    private readonly DeadlineFile _deadline;
    private readonly DroneOptions _options;
    private readonly RuntimeFigures _figures;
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
    private string? _nodeUid;
    private ImmutableArray<PodView> _view = [];
    private bool _runtimeWell = true;
    private string _sessionProblem = "";
    private ImmutableArray<ManifestProblem> _ignored = [];

    /// <summary>Why the queens refuse the mirrors of static pods, by the pods' full names.</summary>
    private readonly ConcurrentDictionary<string, string> _unshown = new(StringComparer.Ordinal);

    public DroneLoop(
        DroneNode node, DroneJournal journal, IContainerRuntime runtime, PodSandboxes sandboxes, OrderCarrier carrier, IQueenLink link,
        EventSender events, DeadlineFile deadline,
        DroneOptions options, RuntimeFigures figures, NameClaim claim)
    {
        (_node, _journal, _runtime, _sandboxes, _carrier, _link, _events, _deadline, _options, _figures, Claim) =
            (node, journal, runtime, sandboxes, carrier, link, events, deadline, options, figures, claim);
        _renewer = new SessionRenewer(
            node, _gate, link, deadline, options.NodeName, Now, () => _inputs.Writer.TryWrite(new DroneInput.Tick()));
    }

    /// <summary>The state after the last iteration. Thread-safe.</summary>
    public ImmutableArray<PodView> View => _view;

    public NameClaim Claim { get; }

    /// <summary>Thread-safe.</summary>
    public IReadOnlyList<ManifestProblem> ManifestProblems =>
        [.. _ignored, .. _unshown.Select(pod => new ManifestProblem(pod.Key, Runs: true, pod.Value))];

    /// <summary>True from the grant of a session until the queens say that it has ended.</summary>
    public bool IsGranted { get; private set; }

    /// <summary>True while there is a session: the queens then consider this drone alive.</summary>
    public bool HasSession { get; private set; }

    /// <summary>True once the deadline on disk no longer includes an absence that an earlier process has announced.</summary>
    public bool IsRenewed { get; private set; }

    /// <summary>
    /// Lets fenced pods run on during an absence that the queens have confirmed. Only after the loop has
    /// ended. If the session may have ended before the confirmation, the queens may not wait.
    /// </summary>
    /// <param name="announcedAt">When the announcement was sent.</param>
    public void ExtendDeadline(HostTime announcedAt)
    {
        if (!IsRenewed || _node.SessionDeadline is not { } deadline || deadline <= HostClock.Now()) return;
        _deadline.Write(announcedAt + TimeSpan.FromSeconds(NodeAbsence.Seconds * (1 - DroneLimits.ClockDrift)));
    }

    /// <summary>True while the runtime answers.</summary>
    public bool RuntimeWell => Volatile.Read(ref _runtimeWell);

    /// <summary>
    /// Raised when a session was opened, or when the runtime became available or unavailable. The
    /// node's status must then be sent again.
    /// </summary>
    public event Action? NodeChanged;

    /// <summary>
    /// Stops all pods because the machine is shutting down. Returns when they have stopped or the
    /// time has passed.
    /// </summary>
    public async Task HaltAsync(TimeSpan limit)
    {
        await _inputs.Writer.WriteAsync(new DroneInput.Halt());
        await _halted.Task.WaitAsync(limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Requests that the node's status is sent again.</summary>
    public void TellNodeChanged() => NodeChanged?.Invoke();

    /// <summary>Passes on the node's bad conditions. False if the loop has no room for an input now.</summary>
    public bool TryTellConditions(ImmutableArray<string> types) => _inputs.Writer.TryWrite(new DroneInput.Conditions(types));

    public ValueTask EvictAsync(PodUid pod, string message, CancellationToken cancellation) =>
        _inputs.Writer.WriteAsync(new DroneInput.Evicted(pod, message), cancellation);

    /// <summary>The node is registered with this UID, so sessions can be opened.</summary>
    public void Registered(string nodeUid)
    {
        Volatile.Write(ref _nodeUid, nodeUid);
        _inputs.Writer.TryWrite(new DroneInput.Tick());
    }

    /// <summary>Runs until cancelled. Then waits for work in progress.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        await using var alarm = new Timer(_ => _inputs.Writer.TryWrite(new DroneInput.Tick()));
        Task renewing = OwnAsync(_renewer.RunAsync(cancellation), cancellation);
        Task looking = OwnAsync(LookAsync(cancellation), cancellation);
        Task following = OwnAsync(FollowAsync(cancellation), cancellation);
        Task sources = OwnAsync(FollowSourcesAsync(cancellation), cancellation);
        Task manifests = OwnAsync(FollowManifestsAsync(cancellation), cancellation);
        try
        {
            while (await _inputs.Reader.WaitToReadAsync(cancellation))
            {
                while (_inputs.Reader.TryRead(out DroneInput? input)) Step(input);
                NameStanding standing = Claim.Standing;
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
                TimeSpan nap = ready.WakeAt is { } at ? GracePeriod.Left(at, HostClock.Now()) : LongestNap;
                alarm.Change(nap < LongestNap ? nap + TimeSpan.FromMilliseconds(1) : LongestNap, Timeout.InfiniteTimeSpan);
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The drone is stopping. Its containers continue to run.
            HasSession = false;
        }
        await Task.WhenAll([renewing, looking, following, sources, manifests, _session ?? Task.CompletedTask, .. _running])
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Step(DroneInput input)
    {
        lock (_gate) _node.Step(input, Now());
    }

    private void Carry(DroneReady ready, CancellationToken cancellation)
    {
        _journal.Append(ready.PersistFirst);
        IsRenewed = _renewer.StoreDeadline();
        _running.RemoveAll(t => t.IsCompleted);
        foreach (string notice in ready.Notices) _options.Log.Notice(notice);
        foreach (Order order in ready.Orders) _running.Add(OwnAsync(CarryAsync(order, cancellation), cancellation));
        foreach (PodEvent news in ready.Events) _events.Send(news);
        // A client may ask for a container's log as soon as the report has arrived.
        _view = [.. _node.Pods.Select(p => new PodView(p.Uid, p.Desired, p.Memory, p.Observed))];
        if (ready.Report is { } report) _running.Add(OwnAsync(ReportAsync(report, cancellation), cancellation));
        foreach (MirrorOrder mirror in ready.Mirrors) _running.Add(OwnAsync(MirrorAsync(mirror, cancellation), cancellation));
        bool wasGranted = IsGranted, had = HasSession;
        lock (_gate)
        {
            if (_node.IsHalted) _halted.TrySetResult();
            IsGranted = !_node.Session.IsNone;
            HasSession = IsGranted && _node.SessionDeadline is { } until && until > HostClock.Now();
        }
        if (IsGranted && !wasGranted) NodeChanged?.Invoke();
        if (had && !HasSession) _options.Log.SessionOver(_options.NodeName);
        if (!IsGranted && Volatile.Read(ref _nodeUid) is { } uid && _session is null or { IsCompleted: true })
        {
            _session = OwnAsync(OpenSessionAsync(uid, cancellation), cancellation);
        }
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
        if (room is not null) await room.WaitAsync(cancellation);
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
            work = longest is null ? _carrier.CarryAsync(order, cancellation) : Task.Run(() => _carrier.CarryAsync(order, cancellation));
            await ((Task)work.WaitAsync(longest ?? Timeout.InfiniteTimeSpan)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            room?.Release();
        }
        OrderOutcome outcome = await work;
        await _inputs.Writer.WriteAsync(new DroneInput.Done(order, outcome, NextMoment()), cancellation);
        // Only an observation that starts after this moment may be used for planning.
        if (order is not Order.Probe) _runtime.Poke();
    }

    private async Task ReportAsync(StatusBatch batch, CancellationToken cancellation)
    {
        LinkAnswer<ImmutableArray<ReportOutcome>> answer = await _link.ReportAsync(_options.NodeName, batch, cancellation);
        if (!answer.Ok)
        {
            _options.Log.StatusNotTaken(batch.Pods.Length, answer.Problem);
            await Task.Delay(DroneLimits.FirstRetry, cancellation);
        }
        await _inputs.Writer.WriteAsync(new DroneInput.Reported(batch.Number, answer.Ok ? answer.Value : []), cancellation);
    }

    private async Task WaitForDecisionAsync(CancellationToken cancellation)
    {
        await Claim.WaitForDecisionAsync(cancellation);
        _inputs.Writer.TryWrite(new DroneInput.Tick());
    }

    private async Task OpenSessionAsync(string nodeUid, CancellationToken cancellation)
    {
        LinkAnswer<SessionGrant> answer = await _link.OpenSessionAsync(_options.NodeName, Claim.RequestFor(nodeUid), cancellation);
        Claim.Answered(nodeUid, answer.Fate);
        if (answer.Ok)
        {
            _sessionProblem = "";
            _renewer.Opened(answer.Value.Lease);
            return;
        }
        if (answer.Problem != _sessionProblem) _options.Log.NoSession(_options.NodeName, answer.Problem);
        _sessionProblem = answer.Problem;
        // The node was deleted, or registered again with another UID.
        if (answer.Fate is LinkFate.NotFound or LinkFate.Conflict) NodeChanged?.Invoke();
        await Task.Delay(SessionRetry, cancellation);
        _inputs.Writer.TryWrite(new DroneInput.Tick());
    }

    private async Task LookAsync(CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
        {
            long asOf = NextMoment();
            long began = Stopwatch.GetTimestamp();
            try
            {
                ImmutableArray<ObservedPod> pods = await _sandboxes.ListAsync(cancellation);
                _figures.Listed(began, failed: false);
                if (!RuntimeWell)
                {
                    SetRuntimeWell(true);
                    _options.Log.RuntimeAnswers();
                }
                await _inputs.Writer.WriteAsync(new DroneInput.Seen(asOf, pods), cancellation);
            }
            catch (Exception failure) when (failure is RuntimeUnavailableException or IOException or UnauthorizedAccessException)
            {
                _figures.Listed(began, failed: true);
                if (RuntimeWell)
                {
                    SetRuntimeWell(false);
                    _options.Log.RuntimeSilent(failure.Message);
                }
            }
            await _runtime.WaitForChangeAsync(DroneLimits.LookEvery, cancellation);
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
        await foreach (DesiredUpdate news in _link.FollowPodsAsync(_options.NodeName, _journal.State.Highest, cancellation))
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
            await watches.FollowAsync(View.Where(pod => pod is { Desired.IsStatic: false, Memory.Record.Terminal: null })
                .Select(pod => pod.Desired!.Pod));
            await Task.Delay(DroneLimits.LookEvery, cancellation);
            foreach (var source in watches.TakeChanged())
            {
                await _inputs.Writer.WriteAsync(new DroneInput.SourceChanged(source), cancellation);
            }
        }
    }

    private async Task FollowManifestsAsync(CancellationToken cancellation)
    {
        var folder = new ManifestFolder(_options.ManifestDirectory ?? Path.Combine(_options.DataDirectory, "manifests"),
            _options.NodeName, _options.Log);
        while (!cancellation.IsCancellationRequested)
        {
            if (folder.Look() is { } pods) await _inputs.Writer.WriteAsync(new DroneInput.Manifests(pods), cancellation);
            _ignored = folder.Ignored;
            foreach (string name in _unshown.Keys)
            {
                if (!View.Any(pod => pod.Desired?.FullName == name)) _unshown.TryRemove(name, out _);
            }
            await Task.Delay(DroneLimits.LookEvery, cancellation);
        }
    }

    private async Task MirrorAsync(MirrorOrder order, CancellationToken cancellation)
    {
        if (order is MirrorOrder.Delete delete)
        {
            await _link.DeleteMirrorAsync(delete.Namespace, delete.Name, delete.Uid, cancellation);
            return;
        }
        if (order is not MirrorOrder.Create create || Volatile.Read(ref _nodeUid) is not { } uid) return;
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

    private static DroneNow Now() => new(HostClock.Now(), new WallTime(DateTime.UtcNow.Ticks));
}
