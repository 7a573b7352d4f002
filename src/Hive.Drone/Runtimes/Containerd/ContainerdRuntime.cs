using System.Collections.Immutable;
using System.Globalization;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Grpc.Core;
using Hive.Drone.Contracts;
using Hive.Drone.Features;
using Hive.Drone.Pods;
using Hive.Platform;
using Hive.Primitives;

namespace Hive.Drone.Runtimes.Containerd;

/// <summary>
/// Pods on containerd, by Kubernetes' runtime interface. All that a restarted drone must know is in labels; the pod network connects the
/// pods.
/// </summary>
public sealed class ContainerdRuntime : IContainerRuntime
{
    private const string SandboxFailed = "FailedCreatePodSandBox", ContainerFailed = "CreateContainerError";
    private static readonly TimeSpan FirstAnswer = TimeSpan.FromSeconds(5), ExitPoll = TimeSpan.FromMilliseconds(50),
        ExecSlack = TimeSpan.FromSeconds(1);

    /// <summary>How long a command may stay in containerd after the drone has stopped waiting for it.</summary>
    private static readonly TimeSpan AbandonedExec = TimeSpan.FromMinutes(2);
    private readonly ContainerdConnection _containerd;
    private readonly ContainerdImages _images;
    private readonly ContainerdObserver _observer;
    private readonly EngineStarts _starts = new(ids => ContainerProcesses.TryKill(ids));
    private readonly CommandCleanup _commands = new();
    private readonly RuntimeNode _node;
    private readonly string _socketPath, _logs, _pipes;
    private PodConfigs _configs;
    private LayerSync _layers = new(root: null);

    /// <summary>Does not ask containerd yet.</summary>
    /// <param name="folder">For the logs of containers, and the pipes of commands.</param>
    /// <param name="cluster">Identity of the cluster, so that clusters may share a containerd.</param>
    public ContainerdRuntime(string socketPath, string folder, string cluster, string node)
    {
        (_socketPath, _logs, _node) = (socketPath, Path.Combine(folder, "logs"), new RuntimeNode(cluster, node));
        _pipes = Path.GetFullPath(Path.Combine(folder, "pipes"));
        _containerd = new ContainerdConnection(socketPath);
        _images = new ContainerdImages(_containerd);
        _configs = new PodConfigs(_node, _logs, PidLimits.OfMachine.Home());
        _observer = new ContainerdObserver(_containerd, _node, _starts);
    }

    /// <summary>False leaves containerd's pod network as it is. Pods must then use the machine's network.</summary>
    internal bool LinksPods { get; init; } = true;

    public string Name => "containerd";

    public string? ControlGroup => _configs.GroupParent;

    /// <summary>Empty until containerd has answered.</summary>
    public string Version { get; private set; } = "";

    public ImmutableArray<string> Notes =>
        ["a frozen drone cannot stop unique pods on containerd: its pods' processes are containerd's; fence at the resource with the session lease where that matters"];

    /// <summary>Asks for containerd's settings, and prepares it for Hive's pods.</summary>
    /// <returns>Null, or why containerd cannot be used.</returns>
    public Task<string?> GreetAsync(CancellationToken cancellation) => AskAsync(_containerd, _socketPath, async (version, settings) =>
    {
        string problem = LinksPods ? await PodLinkage.InstallAsync(_containerd, settings, cancellation) : "";
        if (problem.Length > 0) return problem;
        if ((string?)settings?["sandboxImage"] is { Length: > 0 } pause) await _images.EnsureSandboxImageAsync(pause, cancellation);
        string usual = (string?)settings?["containerd"]?["defaultRuntimeName"] is { Length: > 0 } name ? name : "runc";
        bool isSystemd = (bool?)settings?["containerd"]?["runtimes"]?[usual]?["options"]?["SystemdCgroup"] == true;
        if (isSystemd) _configs = new PodConfigs(_node, _logs, PidLimits.Slice);
        if (Version.Length == 0) PipedCommand.ReleaseLeftovers(_containerd, _commands, _pipes);
        _layers = new LayerSync((string?)settings?["containerdRootDir"]);
        Version = version;
        return null;
    }, cancellation);

    /// <summary>Null if containerd serves Kubernetes' runtime interface, otherwise why not. Changes nothing.</summary>
    public static async Task<string?> FindSilenceAsync(string socketPath, CancellationToken cancellation)
    {
        using var containerd = new ContainerdConnection(socketPath);
        return await AskAsync(containerd, socketPath, (_, _) => Task.FromResult<string?>(null), cancellation);
    }

    /// <param name="answered">Gets containerd's version and settings. Returns null, or a problem.</param>
    private static async Task<string?> AskAsync(
        ContainerdConnection containerd, string socketPath, Func<string, JsonNode?, Task<string?>> answered, CancellationToken cancellation)
    {
        if (!File.Exists(socketPath)) return $"no containerd answers at {socketPath}: there is no such socket";
        try
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
            limit.CancelAfter(FirstAnswer);
            ContainerdAnswer<Cri.VersionResponse> version = await containerd.AskAsync(containerd.Pods.VersionAsync,
                new Cri.VersionRequest(), limit.Token);
            ContainerdAnswer<Cri.StatusResponse> status = await containerd.AskAsync(containerd.Pods.StatusAsync,
                new Cri.StatusRequest { Verbose = true }, limit.Token);
            if (version.Value is not { } known || status.Value is not { } state)
            {
                StatusCode code = version.Ok ? status.Code : version.Code;
                return code == StatusCode.Unimplemented
                    ? $"containerd at {socketPath} does not serve Kubernetes' runtime interface: "
                        + "take \"cri\" out of disabled_plugins in /etc/containerd/config.toml and restart it"
                    : $"containerd at {socketPath} refuses: {version.Message}{status.Message}";
            }
            JsonNode? settings = state.Info.TryGetValue("config", out string? config) ? DeepJson.Parse(config) : null;
            return await answered(known.RuntimeVersion, settings);
        }
        catch (RuntimeUnavailableException silent)
        {
            return silent.Message;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"containerd at {socketPath} does not answer within {FirstAnswer.TotalSeconds} s";
        }
    }

    /// <summary>
    /// Why a containerd must not be taken unasked: <see cref="GreetAsync"/> would replace the pod network
    /// of another system. Null if it may be taken. Changes nothing.
    /// </summary>
    public static async Task<string?> FindOtherUserAsync(string socketPath, CancellationToken cancellation)
    {
        using var containerd = new ContainerdConnection(socketPath);
        try
        {
            ContainerdAnswer<Cri.StatusResponse> status =
                await containerd.AskAsync(containerd.Pods.StatusAsync, new Cri.StatusRequest { Verbose = true }, cancellation, FirstAnswer);
            // The greeting explains a refusal.
            if (status.Value is not { } state) return null;
            JsonNode? settings = state.Info.TryGetValue("config", out string? config) ? DeepJson.Parse(config) : null;
            return PodLinkage.FindForeignNetwork(settings) is { } file
                ? $"{file} belongs to another system's pod network. To replace it, set \"runtime\": \"containerd\" for this drone"
                : null;
        }
        catch (Exception failure) when (failure is RuntimeUnavailableException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }

    public Task<RuntimeImage?> FindImageAsync(string reference, CancellationToken cancellation) =>
        _images.FindImageAsync(reference, cancellation);

    public async Task<string?> PullImageAsync(string reference, RegistryCredential? credential, CancellationToken cancellation) =>
        await _images.PullAsync(reference, credential, cancellation) ?? await _layers.SyncAsync(cancellation);

    public Task<Stream?> ExportImageAsync(string reference, CancellationToken cancellation) =>
        _images.ExportImageAsync(reference, cancellation);

    public Task<string?> ImportImageAsync(Stream images, CancellationToken cancellation)
    {
        _layers.ForgetImages();
        return _images.ImportAsync(images, cancellation);
    }

    public Task<bool> RemoveImageAsync(string id, CancellationToken cancellation) => _images.RemoveAsync(id, cancellation);

    public RuntimeAbilities Abilities => RuntimeAbilities.Containerd;

    public Task<string?> FindLackAsync(PodFeatures feature, string handler, CancellationToken cancellation) =>
        feature == PodFeatures.SharedLimits
            ? Task.FromResult(PodGroupPaths.LackBelow(ControlGroup))
            : ContainerdFeatures.FindLackAsync(_containerd, feature, handler, cancellation);

    public async Task<OrderOutcome> StartSandboxAsync(SandboxSpec spec, CancellationToken cancellation)
    {
        if (!spec.HostNetwork && spec.Address is null)
        {
            return OrderOutcome.Retry(SandboxFailed, "pods on containerd need Hive's pod network, which this drone does not have");
        }
        var request = new Cri.RunPodSandboxRequest { Config = _configs.Sandbox(spec), RuntimeHandler = spec.Handler };
        ContainerdAnswer<Cri.RunPodSandboxResponse> made = await _containerd.AskAsync(_containerd.Pods.RunPodSandboxAsync, request,
            cancellation);
        if (MissingImage(made.Message) is { } pause)
        {
            await _images.EnsureSandboxImageAsync(pause, cancellation);
            made = await _containerd.AskAsync(_containerd.Pods.RunPodSandboxAsync, request, cancellation);
        }
        // An earlier order whose answer was lost may have made it.
        string? id = made.Value?.PodSandboxId ?? await FindSandboxAsync(spec, cancellation);
        if (id is null) return OrderOutcome.Retry(SandboxFailed, made.Message);
        if (spec.HostNetwork) return OrderOutcome.Done;
        return await ProcessOfSandboxAsync(id, cancellation) is { } process
            ? OrderOutcome.Done with { Value = SpaceOf(process) }
            : OrderOutcome.Retry(SandboxFailed, $"the sandbox {id} ended as soon as it had started");
    }

    public async Task<OrderOutcome> StopSandboxAsync(string runtimeId, CancellationToken cancellation) =>
        Settled(await _containerd.AskAsync(_containerd.Pods.StopPodSandboxAsync, new Cri.SandboxId { PodSandboxId = runtimeId },
            cancellation));

    public async Task<OrderOutcome> StartContainerAsync(ContainerSpec spec, CancellationToken cancellation)
    {
        ContainerdAnswer<Cri.CreateContainerResponse> created = await _containerd.AskAsync(_containerd.Pods.CreateContainerAsync,
            _configs.Container(spec), cancellation, DroneLimits.ImageUnpacked);
        string? id = created.Value?.ContainerId ?? await FindContainerAsync(spec, cancellation);
        if (id is null)
        {
            return OrderOutcome.Retry(created.Code == StatusCode.NotFound ? ImageReasons.Pull : ContainerFailed, created.Message);
        }
        string? unsynced = await _layers.SyncOnceAsync(spec.ImageId, cancellation);
        if (unsynced is not null) return OrderOutcome.Retry(ContainerFailed, unsynced);
        if (spec.StartBefore is { } end && HostClock.Now() >= end) return OrderOutcome.TooLate;
        if (created.Ok) LayerHandover.EmptyScratch(spec);
        OrderWarning[] warnings = await LayerHandover.RunAsync(this, spec, id, cancellation);
        LimitProcesses(id, spec, isStarted: false);
        ContainerdAnswer<Cri.Empty> started = await StartAsync(id, spec.StartBefore, cancellation);
        LimitProcesses(id, spec, isStarted: true);
        if (started.Ok || (await StatusAsync(id, cancellation))?.Status.State == Cri.ContainerState.ContainerRunning)
        {
            return OrderOutcome.Done with { Warnings = warnings };
        }
        return new OrderOutcome(OrderResult.Refused, "RunContainerError", started.Message,
            ExitCode: StartFailures.ExitCode(started.Message));
    }

    /// <summary>
    /// Kubernetes' runtime interface has no limit of processes for cgroup v1, so the drone writes it. A group
    /// that systemd manages exists only after the start.
    /// </summary>
    private void LimitProcesses(string id, ContainerSpec spec, bool isStarted)
    {
        if (KernelFeatures.HasUnifiedControlGroups || spec.ProcessLimit is not { } most) return;
        if (ControlGroup == PidLimits.Slice) PidLimits.OfMachine.TryLimit($"/{PidLimits.Slice}/cri-containerd-{id}.scope", most);
        else PidLimits.OfMachine.TryLimit($"{PodGroupPaths.ParentOf(_configs.GroupParent, spec)}/{id}", most, create: !isStarted);
    }

    public async Task<OrderOutcome> ResizeContainerAsync(string runtimeId, ContainerAmounts amounts, CancellationToken cancellation)
    {
        ContainerdAnswer<Cri.Empty> answer = await _containerd.AskAsync(_containerd.Pods.UpdateContainerResourcesAsync,
            new Cri.UpdateContainerResourcesRequest { ContainerId = runtimeId, Linux = PodConfigs.ResourcesOf(amounts) }, cancellation);
        return answer.Ok ? OrderOutcome.Done : OrderOutcome.Retry("ResizeError", answer.Message);
    }

    public Task<OrderOutcome> StopContainerAsync(string runtimeId, string? signal, TimeSpan grace, CancellationToken cancellation) =>
        EngineStop.StopAsync(runtimeId, grace, (left, patience) => StopByContainerdAsync(runtimeId, signal, left, patience), cancellation);

    /// <summary>Containers and sandboxes have ids of one kind, and containerd does not mind to remove what is not there.</summary>
    public async Task<OrderOutcome> RemoveAsync(string runtimeId, CancellationToken cancellation)
    {
        string? log = (await StatusAsync(runtimeId, cancellation))?.Status.LogPath;
        ContainerdAnswer<Cri.Empty> removed = await _containerd.AskAsync(_containerd.Pods.RemoveContainerAsync,
            new Cri.ContainerId { ContainerId_ = runtimeId }, cancellation);
        if (removed.Ok)
        {
            removed = await _containerd.AskAsync(_containerd.Pods.RemovePodSandboxAsync, new Cri.SandboxId { PodSandboxId = runtimeId },
                cancellation);
        }
        if (removed.Ok && !string.IsNullOrEmpty(log)) LogFiles.Remove(log);
        return Settled(removed);
    }

    public async Task<ImmutableArray<ObservedPod>> ListOwnAsync(CancellationToken cancellation) =>
        Version.Length == 0 && await GreetAsync(cancellation) is { } problem
            ? throw new RuntimeUnavailableException(problem)
            : await _observer.ListAsync(cancellation);

    public Task WaitForChangeAsync(TimeSpan timeout, CancellationToken cancellation) => _observer.WaitForChangeAsync(timeout, cancellation);

    public void Poke() => _observer.Poke();

    public async Task<ExecOutcome> ExecAsync(string runtimeId, IReadOnlyList<string> command, TimeSpan timeout,
        CancellationToken cancellation)
    {
        var request = new Cri.ExecSyncRequest { ContainerId = runtimeId, Timeout = Math.Max(1, (long)Math.Ceiling(timeout.TotalSeconds)) };
        request.Cmd.Add(command);
        // containerd's own time-out ends the command, but not the wait for processes that the command has left behind with its output.
        // A call that is cancelled while containerd starts its command can leave a container that containerd cannot kill.
        // So a call is only abandoned here, and cancelled much later.
        TimeSpan limit = TimeSpan.FromSeconds(request.Timeout) + ExecSlack;
        Task<ContainerdAnswer<Cri.ExecSyncResponse>> call =
            _containerd.AskAsync(_containerd.Pods.ExecSyncAsync, request, CancellationToken.None, limit + AbandonedExec);
        try
        {
            ContainerdAnswer<Cri.ExecSyncResponse> answer = await call.WaitAsync(limit, cancellation);
            if (answer.Code == StatusCode.DeadlineExceeded) return TimedOut();
            if (answer.Value is not { } ended) return new ExecOutcome(null, "", answer.Message);
            byte[] output = [.. ended.Stdout.Span[..Math.Min(ended.Stdout.Length, DroneLimits.TerminationMessageBytes * 4)],
                .. ended.Stderr.Span[..Math.Min(ended.Stderr.Length, DroneLimits.TerminationMessageBytes * 4)]];
            return new ExecOutcome(ended.ExitCode, Encoding.UTF8.GetString(output), "");
        }
        catch (TimeoutException)
        {
            // Throws if it is containerd that hangs, and not the command.
            await _containerd.AskAsync(_containerd.Pods.VersionAsync, new Cri.VersionRequest(), cancellation, DroneLimits.EnginePing);
            return TimedOut();
        }

        ExecOutcome TimedOut() => new(null, "", $"command \"{string.Join(' ', command)}\" timed out");
    }

    public async Task<Opened<IContainerSession>> StartCommandAsync(string runtimeId, CommandSpec command, CancellationToken cancellation)
    {
        if (!command.Terminal) return await PipedCommand.StartAsync(_containerd, _commands, runtimeId, command, _pipes, cancellation);
        var request = new Cri.ExecRequest { ContainerId = runtimeId, Tty = true, Stdin = command.Input, Stdout = true };
        request.Cmd.Add(command.Command);
        ContainerdAnswer<Cri.StreamResponse> answer = await _containerd.AskAsync(_containerd.Pods.ExecAsync, request, cancellation);
        return answer.Value is { } streams
            ? await ContainerdSession.OpenAsync(streams.Url, new SessionStreams(command.Input, Output: true, Terminal: true), cancellation)
            : Opened<IContainerSession>.Failed(answer.Message);
    }

    public Task<Opened<IContainerSession>> AttachAsync(string runtimeId, bool input, CancellationToken cancellation) =>
        ContainerdAttachment.OpenAsync(_containerd, runtimeId, input, cancellation);

    public async Task<Opened<Socket>> DialAsync(ObservedSandbox sandbox, int port, CancellationToken cancellation) =>
        await ProcessOfSandboxAsync(sandbox.RuntimeId, cancellation) is { } process
            ? await NetworkNamespace.DialAsync(SpaceOf(process), port, cancellation)
            : Opened<Socket>.Failed("the pod does not run");

    public async Task<ContainerPaths?> FindPathsAsync(string runtimeId, CancellationToken cancellation)
    {
        if (await StatusAsync(runtimeId, cancellation) is not { } found) return null;

        // A container that has ended has no mount, but containerd still knows the options for one.
        var request = new Layers.MountsRequest { Snapshotter = "overlayfs", Key = runtimeId };
        ContainerdAnswer<Layers.MountsResponse> root = await _containerd.AskAsync(_containerd.Snapshots.MountsAsync, request, cancellation);
        string? layer = ContainerPaths.FindUpperFolder(root.Value?.Mounts.SelectMany(mount => mount.Options) ?? []);
        return new ContainerPaths(found.Status.LogPath, layer ?? ContainerPaths.LayerOf(runtimeId));
    }

    public async IAsyncEnumerable<LogLine> ReadLogAsync(string runtimeId, bool follow, int? tailLines,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        if ((await StatusAsync(runtimeId, cancellation))?.Status.LogPath is not { Length: > 0 } log) yield break;
        await foreach (LogLine line in LogFiles.ReadAsync(log, follow, tailLines, () => !_observer.IsRunning(runtimeId), cancellation))
        {
            yield return line;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _commands.DisposeAsync();
        _observer.Dispose();
        _containerd.Dispose();
    }

    private async Task<ContainerdAnswer<Cri.Empty>> StartAsync(string id, HostTime? startBefore, CancellationToken cancellation)
    {
        bool isKnown = true;
        _starts.Begin(id, startBefore);
        try
        {
            return await _containerd.AskAsync(_containerd.Pods.StartContainerAsync, new Cri.ContainerId { ContainerId_ = id },
                cancellation);
        }
        catch (RuntimeUnavailableException)
        {
            isKnown = false;
            throw;
        }
        finally
        {
            _starts.End(id, isKnown);
        }
    }

    private async Task<OrderOutcome> StopByContainerdAsync(string id, string? signal, TimeSpan grace, CancellationToken cancellation)
    {
        if (signal is not null && grace > TimeSpan.Zero)
        {
            // The interface knows the image's own signal only.
            if (ProcessIn((await StatusAsync(id, cancellation, isVerbose: true))?.Info) is { } process)
            {
                HostCalls.Signal(process, SignalNumbers.Of(signal));
            }
            HostTime killAt = HostClock.Now() + grace;
            while (HostClock.Now() < killAt
                && (await StatusAsync(id, cancellation))?.Status.State == Cri.ContainerState.ContainerRunning)
            {
                await Task.Delay(ExitPoll, cancellation);
            }
            grace = TimeSpan.Zero;
        }
        var stop = new Cri.StopContainerRequest { ContainerId = id, Timeout = EngineStop.WholeSeconds(grace) };
        return Settled(await _containerd.AskAsync(_containerd.Pods.StopContainerAsync, stop, cancellation,
            grace + DroneLimits.EngineTimeout));
    }

    /// <summary>
    /// The image for sandboxes that containerd could not pull; null if that was not the problem. Since version 2.0, containerd tells the name
    /// only in this message.
    /// </summary>
    private static string? MissingImage(string message) =>
        message.Split(["failed to get sandbox image \"", "failed to pull image \""], StringSplitOptions.None) is [_, var rest, ..]
            ? rest.Split('"')[0]
            : null;

    /// <summary>Not there: what was asked for is so.</summary>
    private static OrderOutcome Settled(ContainerdAnswer<Cri.Empty> answer) =>
        answer.Ok || answer.Code == StatusCode.NotFound ? OrderOutcome.Done : OrderOutcome.Retry("", answer.Message);

    /// <summary>Null when there is no such container.</summary>
    private async Task<Cri.ContainerStatusResponse?> StatusAsync(string id, CancellationToken cancellation, bool isVerbose = false) =>
        (await _containerd.AskAsync(_containerd.Pods.ContainerStatusAsync,
            new Cri.ContainerStatusRequest { ContainerId = id, Verbose = isVerbose }, cancellation)).Value;

    private async Task<string?> FindSandboxAsync(SandboxSpec spec, CancellationToken cancellation)
    {
        string attempt = spec.Attempt.ToString(CultureInfo.InvariantCulture);
        return (await _observer.SandboxesAsync(cancellation, spec.Pod.Uid)).FirstOrDefault(
            s => s.State == Cri.PodSandboxState.SandboxReady && s.Labels.GetValueOrDefault(ContainerLabels.Attempt) == attempt)?.Id;
    }

    private async Task<string?> FindContainerAsync(ContainerSpec spec, CancellationToken cancellation)
    {
        var wanted = new Cri.ListContainersRequest { Filter = new Cri.ContainerFilter() };
        wanted.Filter.LabelSelector[ContainerLabels.PodUid] = spec.Pod.Uid.Value;
        wanted.Filter.LabelSelector[ContainerLabels.Container] = spec.Container;
        wanted.Filter.LabelSelector[ContainerLabels.Attempt] = spec.Attempt.ToString(CultureInfo.InvariantCulture);
        return (await _containerd.AskAsync(_containerd.Pods.ListContainersAsync, wanted,
            cancellation)).Value?.Containers.FirstOrDefault()?.Id;
    }

    private async Task<int?> ProcessOfSandboxAsync(string id, CancellationToken cancellation) =>
        ProcessIn((await _containerd.AskAsync(_containerd.Pods.PodSandboxStatusAsync,
            new Cri.PodSandboxStatusRequest { PodSandboxId = id, Verbose = true }, cancellation)).Value?.Info);

    /// <summary>The first process of a sandbox or container, out of containerd's own words about it; null when it has none.</summary>
    private static int? ProcessIn(IDictionary<string, string>? info)
    {
        if (info is null || !info.TryGetValue("info", out string? text)) return null;
        using var details = DeepJson.Document(text);
        return details.RootElement.TryGetProperty("pid", out JsonElement pid) && pid.TryGetInt32(out int process) && process > 0
            ? process
            : null;
    }

    private static string SpaceOf(int process) => string.Create(CultureInfo.InvariantCulture, $"/proc/{process}/ns/net");
}
