using System.Collections.Immutable;
using System.Globalization;
using Google.Protobuf.Collections;
using Grpc.Core;
using Hive.Drone.Contracts;
using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>
/// What containerd has of one node: two lists a look, a question only for each container that changed, and containerd's events as a
/// wake-up.
/// </summary>
internal sealed class ContainerdObserver : IDisposable
{
    private const string StartFailed = "StartError", OutOfMemory = "OOMKilled";
    private static readonly TimeSpan RotateEvery = TimeSpan.FromSeconds(10);
    private readonly ContainerdConnection _containerd;
    private readonly EngineStarts _starts;
    private readonly KeyValuePair<string, string>[] _own;
    private readonly SortedDictionary<string, Known> _known = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _changed = new(0, 1);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _events;
    private ImmutableSortedSet<string> _running = ImmutableSortedSet<string>.Empty;
    private HostTime _rotatedAt = HostClock.Now();

    /// <summary>What was said before containerd was away need not be so any more, though it says the same again.</summary>
    private bool _wasAway;

    public ContainerdObserver(ContainerdConnection containerd, RuntimeNode node, EngineStarts starts)
    {
        (_containerd, _starts) = (containerd, starts);
        _own = [new(ContainerLabels.Node, node.Name), new(ContainerLabels.Cluster, node.Cluster)];
        _events = FollowEventsAsync(_stop.Token);
    }

    /// <summary>Whether a container ran at the last look.</summary>
    public bool IsRunning(string container) => Volatile.Read(ref _running).Contains(container);

    /// <summary>Lets the next wait end at once.</summary>
    public void Poke()
    {
        lock (_changed)
        {
            if (_changed.CurrentCount == 0) _changed.Release();
        }
    }

    public Task WaitForChangeAsync(TimeSpan timeout, CancellationToken cancellation) => _changed.WaitAsync(timeout, cancellation);

    public async Task<ImmutableArray<ObservedPod>> ListAsync(CancellationToken cancellation)
    {
        _starts.KillOverdue(HostClock.Now());
        if (Interlocked.Exchange(ref _wasAway, false)) _known.Clear();
        long asOf = _starts.Mark();
        var pods = new SortedDictionary<PodUid, ObservedPod>();
        foreach (Cri.PodSandbox sandbox in await SandboxesAsync(cancellation)) AddSandbox(pods, sandbox);
        var containers = new Cri.ListContainersRequest { Filter = new Cri.ContainerFilter() };
        foreach ((string name, string value) in _own) containers.Filter.LabelSelector[name] = value;
        ContainerdAnswer<Cri.ListContainersResponse> answer = await _containerd.AskAsync(_containerd.Pods.ListContainersAsync, containers,
            cancellation, DroneLimits.EngineLook);
        if (answer.Value is not { } list) throw new RuntimeUnavailableException($"containerd cannot list containers: {answer.Message}");
        var alive = new SortedSet<string>(StringComparer.Ordinal);
        var still = new List<string>();
        foreach (Cri.Container container in list.Containers)
        {
            alive.Add(container.Id);
            if (!_known.TryGetValue(container.Id, out Known? known) || known.State != container.State)
            {
                if (await LookAtAsync(container.Id, cancellation) is not { } fresh) continue;
                _known[container.Id] = known = fresh;
                if (known.Seen.Phase == ContainerPhase.Exited) still.Add(container.Id);
            }
            if (known.Seen.Phase == ContainerPhase.Created) still.Add(container.Id);
            AddContainer(pods, container, known);
        }
        _starts.KillLost(still, asOf);
        foreach (string gone in _known.Keys.Where(id => !alive.Contains(id)).ToArray()) _known.Remove(gone);
        Volatile.Write(ref _running, [.. _known.Where(k => k.Value.Seen.Phase == ContainerPhase.Running).Select(k => k.Key)]);
        await RotateLogsAsync(cancellation);
        return [.. pods.Values];
    }

    /// <summary>This node's sandboxes, or one pod's.</summary>
    public async Task<RepeatedField<Cri.PodSandbox>> SandboxesAsync(CancellationToken cancellation, PodUid? only = null)
    {
        var wanted = new Cri.ListPodSandboxRequest { Filter = new Cri.PodSandboxFilter() };
        foreach ((string name, string value) in _own) wanted.Filter.LabelSelector[name] = value;
        if (only is { } pod) wanted.Filter.LabelSelector[ContainerLabels.PodUid] = pod.Value;
        ContainerdAnswer<Cri.ListPodSandboxResponse> answer = await _containerd.AskAsync(_containerd.Pods.ListPodSandboxAsync, wanted,
            cancellation, DroneLimits.EngineLook);
        return answer.Value?.Items ?? throw new RuntimeUnavailableException($"containerd cannot list sandboxes: {answer.Message}");
    }

    private static void AddSandbox(SortedDictionary<PodUid, ObservedPod> pods, Cri.PodSandbox sandbox)
    {
        if (PodOf(pods, sandbox.Labels) is not { } pod || AttemptOf(sandbox.Labels) is not { } attempt) return;
        // Of several sandboxes the newest is the pod's; an older one shows up again once that is gone.
        if (pod.Sandbox is { } other && other.Attempt > attempt) return;
        bool isLinked = sandbox.Annotations.ContainsKey(PodConfigs.Address);
        pods[pod.Uid] = pod with
        {
            Sandbox = new ObservedSandbox(sandbox.Id, sandbox.State == Cri.PodSandboxState.SandboxReady, null,
            attempt, isLinked)
        };
    }

    private static void AddContainer(SortedDictionary<PodUid, ObservedPod> pods, Cri.Container container, Known known)
    {
        if (PodOf(pods, container.Labels) is not { } pod || AttemptOf(container.Labels) is not { } attempt
            || !container.Labels.TryGetValue(ContainerLabels.Container, out string? name))
        {
            return;
        }
        ulong.TryParse(container.Labels.GetValueOrDefault(ContainerLabels.SpecHash), NumberStyles.HexNumber, CultureInfo.InvariantCulture,
            out ulong hash);
        ObservedContainer seen = known.Seen with
        {
            Name = name,
            Attempt = attempt,
            SpecHash = hash,
            ImageId = container.ImageRef,
            TerminationMessage = TerminationMessageFile.Read(known.TerminationFile)
        };
        pods[pod.Uid] = pod with { Containers = pod.Containers.Add(seen) };
    }

    private static ObservedPod? PodOf(SortedDictionary<PodUid, ObservedPod> pods, MapField<string, string> labels)
    {
        if (!labels.TryGetValue(ContainerLabels.PodUid, out string? text)) return null;
        var uid = new PodUid(text);
        return pods.GetValueOrDefault(uid)
            ?? ObservedPod.Absent(uid, labels.GetValueOrDefault(ContainerLabels.Namespace, ""),
                labels.GetValueOrDefault(ContainerLabels.Pod, ""), 0);
    }

    private static int? AttemptOf(MapField<string, string> labels) =>
        int.TryParse(labels.GetValueOrDefault(ContainerLabels.Attempt), NumberStyles.None, CultureInfo.InvariantCulture, out int attempt)
            ? attempt
            : null;

    /// <summary>Null when it is gone meanwhile.</summary>
    private async Task<Known?> LookAtAsync(string id, CancellationToken cancellation)
    {
        ContainerdAnswer<Cri.ContainerStatusResponse> answer = await _containerd.AskAsync(_containerd.Pods.ContainerStatusAsync,
            new Cri.ContainerStatusRequest { ContainerId = id }, cancellation, DroneLimits.EngineLook);
        if (answer.Code == StatusCode.NotFound) return null;
        if (answer.Value?.Status is not { } status)
        {
            throw new RuntimeUnavailableException($"containerd cannot tell about {id}: {answer.Message}");
        }
        ContainerPhase phase = status.State switch
        {
            Cri.ContainerState.ContainerCreated => ContainerPhase.Created,
            Cri.ContainerState.ContainerRunning => ContainerPhase.Running,
            Cri.ContainerState.ContainerExited => ContainerPhase.Exited,
            _ => ContainerPhase.Unknown,
        };
        bool ended = phase == ContainerPhase.Exited, neverRan = status.Reason == StartFailed;
        var seen = new ObservedContainer(
            "", id, 0, 0, phase, ended ? neverRan ? StartFailures.ExitCode(status.Message) : status.ExitCode : null, 0,
            status.Reason == OutOfMemory, neverRan ? null : At(status.StartedAt),
            ended ? At(status.FinishedAt) : null, neverRan ? status.Message : "", ImageDigest: ImageReference.Pinned([status.ImageRef]));
        string? termination = ended
            ? status.Mounts.FirstOrDefault(m => m.HostPath.EndsWith(TerminationMessageFile.FileName, StringComparison.Ordinal))?.HostPath
            : null;
        return new Known(status.State, seen, status.LogPath, termination);
    }

    private static WallTime? At(long nanoseconds) => nanoseconds > 0 ? new WallTime(DateTime.UnixEpoch.Ticks + nanoseconds / 100) : null;

    /// <summary>Starts a new log file for containers with a large one. containerd does not limit them. Keeps one older file.</summary>
    private async Task RotateLogsAsync(CancellationToken cancellation)
    {
        HostTime now = HostClock.Now();
        if (now < _rotatedAt + RotateEvery) return;
        _rotatedAt = now;
        foreach ((string id, Known known) in _known.Where(k => k.Value.Seen.Phase == ContainerPhase.Running).ToArray())
        {
            await LogFiles.RotateAsync(known.LogPath, DroneLimits.LogFileBytes, async () => (await _containerd.AskAsync(
                _containerd.Pods.ReopenContainerLogAsync, new Cri.ContainerId { ContainerId_ = id }, cancellation,
                DroneLimits.EngineLook)).Ok);
        }
    }

    private async Task FollowEventsAsync(CancellationToken cancellation)
    {
        var wanted = new News.SubscribeRequest { Filters = { "topic==\"/tasks/exit\"" } };
        while (!cancellation.IsCancellationRequested)
        {
            try
            {
                using AsyncServerStreamingCall<News.Envelope> events = _containerd.Events.Subscribe(wanted,
                    ContainerdConnection.Options(cancellation));
                while (await events.ResponseStream.MoveNext(cancellation)) Poke();
            }
            catch (RpcException)
            {
                // The regular checks continue, and report that containerd does not answer.
                Poke();
            }
            catch (OperationCanceledException)
            {
                return;
            }
            Volatile.Write(ref _wasAway, true);
            await Task.Delay(DroneLimits.LookEvery, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        _stop.Cancel();
        _ = _events.ContinueWith(_ => _stop.Dispose(), TaskScheduler.Default);
    }

    /// <summary>What a question about a container brought, valid while the list shows the same state.</summary>
    private sealed record Known(Cri.ContainerState State, ObservedContainer Seen, string LogPath, string? TerminationFile);
}
