using System.Collections.Immutable;
using System.Net.Sockets;
using Hive.Drone.Contracts;
using Hive.Drone.Features;
using Hive.Drone.Pods;
using Hive.Objects;

namespace Hive.Drone.Runtimes;

/// <summary>What has images.</summary>
public interface IImageSource
{
    /// <summary>An image by its name or id, or null when it is not here. What Hive brings along is always here.</summary>
    Task<RuntimeImage?> FindImageAsync(string reference, CancellationToken cancellation);

    /// <summary>
    /// An image as a stream, which another runtime with images can import. The caller disposes it. Null: it is not here, or the runtime has
    /// no such form.
    /// </summary>
    Task<Stream?> ExportImageAsync(string reference, CancellationToken cancellation);
}

/// <summary>Tells which fields of a pod a runtime honours. The drone asks before it starts a sandbox or container.</summary>
public interface IFeatureSource
{
    /// <summary>The runtime's column in the table of fields.</summary>
    RuntimeAbilities Abilities { get; }

    /// <summary>
    /// Why this machine lacks a feature in <see cref="RuntimeAbilities.Conditional"/>, and what to do.
    /// The text follows "because" or "but", and has no final period. Null if the feature is there.
    /// </summary>
    /// <param name="handler">See <see cref="SandboxSpec.Handler"/>.</param>
    Task<string?> FindLackAsync(PodFeatures feature, string handler, CancellationToken cancellation);

    /// <summary>What holds for all of these containers. With the process runtime, that depends on their images.</summary>
    IFeatureSource For(Pod pod, IEnumerable<Container> containers) => this;
}

/// <summary>
/// Runs containers. Every call can be repeated safely: names are derived from pod, container and
/// attempt, so the second call finds the result of the first. Errors are returned, not thrown. All
/// containers of a pod share the network of its sandbox.
/// </summary>
public interface IContainerRuntime : IImageSource, IFeatureSource, IAsyncDisposable
{
    /// <summary>Prefix of container ids in a pod's status: <c>docker</c>, <c>containerd</c> or <c>process</c>.</summary>
    string Name { get; }

    string Version { get; }

    /// <summary>Pod features that this runtime does not support, one sentence each, for the log.</summary>
    ImmutableArray<string> Notes { get; }

    /// <summary>
    /// True if containers see the same files as the drone. Then nothing is mounted, and no files
    /// are hidden from them.
    /// </summary>
    bool SharesFiles => false;

    /// <summary>The control group above all containers: a path, or a slice of systemd. Null if they have none.</summary>
    string? ControlGroup { get; }

    /// <summary>Pulls an image from its registry. Returns null on success, otherwise the error.</summary>
    Task<string?> PullImageAsync(string reference, RegistryCredential? credential, CancellationToken cancellation);

    /// <summary>How far the pull of an image has come, for an event. Null if that is not known.</summary>
    string? PullProgressOf(string reference) => null;

    /// <summary>Imports an exported stream. Returns null on success, otherwise the error.</summary>
    Task<string?> ImportImageAsync(Stream images, CancellationToken cancellation) =>
        Task.FromResult<string?>($"the {Name} runtime does not use images of a container engine");

    /// <summary>Imports an image whose blobs the drone keeps. The runtime need not be able to export it.</summary>
    Task<string?> ImportCopyAsync(Stream images, CancellationToken cancellation) => ImportImageAsync(images, cancellation);

    /// <summary>Returns the unpacked layers of an image, the lowest first. They stay as long as the folder exists.</summary>
    /// <exception cref="IOException">The image is gone, or cannot be unpacked.</exception>
    Task<IReadOnlyList<string>> KeepLayersAsync(string reference, string id, string folder, CancellationToken cancellation) =>
        ExportedLayers.UnpackAsync(this, reference, id, folder, cancellation);

    /// <summary>Removes an image. False if a container uses it or there is none.</summary>
    Task<bool> RemoveImageAsync(string id, CancellationToken cancellation);

    /// <summary>
    /// Starts a sandbox. If the specification has an address, the sandbox gets an empty network
    /// namespace, and the result's value is the namespace's file.
    /// </summary>
    Task<OrderOutcome> StartSandboxAsync(SandboxSpec spec, CancellationToken cancellation);
    Task<OrderOutcome> StopSandboxAsync(string runtimeId, CancellationToken cancellation);

    /// <summary>
    /// Starts a container. Retry: it could not be created. Refused: it was created, but its command
    /// cannot be run.
    /// </summary>
    Task<OrderOutcome> StartContainerAsync(ContainerSpec spec, CancellationToken cancellation);

    /// <summary>Gives a running container other amounts of processor time and memory.</summary>
    Task<OrderOutcome> ResizeContainerAsync(string runtimeId, ContainerAmounts amounts, CancellationToken cancellation);

    /// <summary>
    /// Sends the stop signal now and kills after the grace period. Returns when the container has
    /// ended.
    /// </summary>
    Task<OrderOutcome> StopContainerAsync(string runtimeId, string? signal, TimeSpan grace, CancellationToken cancellation);

    /// <summary>
    /// Frees the namespaces, mounts, cgroups and written files of a pod that will never run again. Its
    /// containers stay listed, with their logs. An engine has freed all but the files when it stopped them.
    /// </summary>
    /// <param name="seen">The last observation of the pod.</param>
    async Task<OrderOutcome> ReleaseAsync(ObservedPod seen, CancellationToken cancellation) =>
        OrderOutcome.Done with { Warnings = await EngineLayers.EmptyAsync(this, seen, cancellation) };

    /// <summary>Removes a stopped container or sandbox. Returns Done if there is none.</summary>
    Task<OrderOutcome> RemoveAsync(string runtimeId, CancellationToken cancellation);

    /// <summary>Lists all pods of this node, running or not. Leaves AsOf at 0.</summary>
    /// <exception cref="RuntimeUnavailableException">The engine does not answer, so nothing is
    /// known.</exception>
    Task<ImmutableArray<ObservedPod>> ListOwnAsync(CancellationToken cancellation);

    /// <summary>Runs a command inside a running container.</summary>
    /// <exception cref="RuntimeUnavailableException">The engine did not run the command, or its result is unknown.</exception>
    Task<ExecOutcome> ExecAsync(string runtimeId, IReadOnlyList<string> command, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Starts a command inside a running container, and stays connected to it.</summary>
    Task<Opened<IContainerSession>> StartCommandAsync(string runtimeId, CommandSpec command, CancellationToken cancellation);

    /// <summary>Connects to the main program of a running container.</summary>
    /// <param name="input">True if input will be sent.</param>
    Task<Opened<IContainerSession>> AttachAsync(string runtimeId, bool input, CancellationToken cancellation);

    /// <summary>Connects to a port of a running pod, as if from localhost inside the pod.</summary>
    Task<Opened<Socket>> DialAsync(ObservedSandbox sandbox, int port, CancellationToken cancellation);

    /// <summary>
    /// Reads the lines of a container's log, or only the last ones. With <paramref name="follow"/>,
    /// continues with new lines until the container ends.
    /// </summary>
    IAsyncEnumerable<LogLine> ReadLogAsync(string runtimeId, bool follow, int? tailLines, CancellationToken cancellation);

    /// <summary>Where a container's files are. Null if there is no such container.</summary>
    /// <exception cref="RuntimeUnavailableException">The engine does not answer.</exception>
    Task<ContainerPaths?> FindPathsAsync(string runtimeId, CancellationToken cancellation);

    /// <summary>Returns null if the container's root is not mounted where the drone can see it.</summary>
    ContainerRoot? FindRoot(string runtimeId) => null;

    /// <summary>Returns when something may have changed, or after the time-out.</summary>
    Task WaitForChangeAsync(TimeSpan timeout, CancellationToken cancellation);

    /// <summary>Ends that wait at once.</summary>
    void Poke();
}

/// <summary>The engine does not answer.</summary>
public sealed class RuntimeUnavailableException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>An image in the runtime.</summary>
/// <param name="User">The user as whom it runs: a name or number, optionally with a group after a
/// colon. Empty means root.</param>
/// <param name="IsBuiltIn">True if the image is part of Hive, so no registry has a newer version.</param>
public sealed record RuntimeImage(string Id, string User, long Bytes, bool IsBuiltIn)
{
    /// <summary>The path of each <c>VOLUME</c> of the image.</summary>
    public ImmutableArray<string> Volumes { get; init; } = [];
}

/// <summary>User name and password for a registry.</summary>
public sealed record RegistryCredential(string Server, string User, string Password);

/// <summary>A container to start. All references are already resolved.</summary>
public sealed record ContainerSpec
{
    public required PodIdentity Pod { get; init; }
    public required string Container { get; init; }
    public required int Attempt { get; init; }
    public required ulong SpecHash { get; init; }
    public required string Image { get; init; }
    public required string ImageId { get; init; }
    public required ObservedSandbox Sandbox { get; init; }
    public required string Hostname { get; init; }

    /// <summary>Replaces the image's entry point. Empty: the image's own.</summary>
    public ImmutableArray<string> Command { get; init; } = [];

    /// <summary>
    /// Replaces the image's arguments. Empty: the image's own, or none if there is a command.
    /// </summary>
    public ImmutableArray<string> Arguments { get; init; } = [];
    public ImmutableArray<KeyValuePair<string, string>> Environment { get; init; } = [];
    public ImmutableArray<MountSpec> Mounts { get; init; } = [];
    public string WorkingDirectory { get; init; } = "";
    public bool HostNetwork { get; init; }
    public bool HostPid { get; init; }
    public bool HostIpc { get; init; }

    /// <summary>True if the container must not run without isolation, whatever its image.</summary>
    public bool IsConfined { get; init; }

    /// <summary>True if the pod's containers can see each other's processes.</summary>
    public bool SharedPid { get; init; }

    /// <summary>As its sandbox: see <see cref="SandboxSpec.HasOwnUsers"/>.</summary>
    public bool HasOwnUsers { get; init; }

    /// <summary>As its sandbox: see <see cref="SandboxSpec.Handler"/>.</summary>
    public string Handler { get; init; } = "";

    /// <summary>Devices of the machine.</summary>
    public ImmutableArray<DeviceSpec> Devices { get; init; } = [];

    /// <summary>Huge pages that it may use, by the bytes of a page.</summary>
    public ImmutableArray<(long PageBytes, long Limit)> HugePages { get; init; } = [];

    /// <summary>
    /// Allowed system calls. Null: the runtime's default. Empty: all. Otherwise a profile as JSON.
    /// </summary>
    public string? SeccompProfile { get; init; }

    /// <summary>
    /// An AppArmor profile of the machine, or <c>unconfined</c>. Null: the runtime's default.
    /// </summary>
    public string? AppArmorProfile { get; init; }

    /// <summary>
    /// Runtime id of a container whose processes this one can see. Null if it sees only its own.
    /// </summary>
    public string? ProcessesOf { get; init; }

    /// <summary>True if the next attempt gets the writable layer, so that it must outlast a power cut.</summary>
    public bool KeepsFiles { get; init; }

    /// <inheritdoc cref="Order.StartContainer.Predecessor"/>
    public string? Predecessor { get; init; }

    /// <summary>The folders of memory volumes that a container with <see cref="KeepsFiles"/> finds empty at each start.</summary>
    public ImmutableArray<string> Scratch { get; init; } = [];
    public bool Tty { get; init; }
    public bool Stdin { get; init; }
    public bool StdinOnce { get; init; }

    public ContainerAmounts Amounts { get; init; }

    /// <summary>The amounts of all containers of the pod together. Null if the pod gets no control group of its own.</summary>
    public ContainerAmounts? PodAmounts { get; init; }

    /// <summary>The container has at most this number of processes and threads. Null: no limit.</summary>
    public long? ProcessLimit { get; init; }

    /// <summary>The value for <c>oom_score_adj</c>. Negative only if the drone has the privilege to set that.</summary>
    public int OutOfMemoryScore { get; init; }

    /// <summary>Null: the image's user.</summary>
    public long? User { get; init; }

    /// <summary>The image's user as a name or number, if there is a <see cref="Group"/> and no <see cref="User"/>.</summary>
    public string ImageUser { get; init; } = "";

    /// <summary>True if the pod has named <see cref="ImageUser"/> in place of the image's own user.</summary>
    public bool HasNamedUser { get; init; }

    /// <summary>Null: the group of the user in the image's <c>/etc/passwd</c>, or 0.</summary>
    public long? Group { get; init; }

    /// <summary>Groups in addition to <see cref="Group"/>, and to those that the image's <c>/etc/group</c> gives the user.</summary>
    public ImmutableArray<long> SupplementalGroups { get; init; } = [];

    /// <summary>True if the user gets no further groups from the image's <c>/etc/group</c>.</summary>
    public bool StrictGroups { get; init; }

    /// <summary>Null: the runtime's default.</summary>
    public SELinuxOptions? SeLinux { get; init; }

    /// <summary>True if no path of <see cref="KernelPaths"/> is hidden or read-only, although the container is not privileged.</summary>
    public bool UnmaskedProc { get; init; }
    public bool Privileged { get; init; }
    public bool ReadOnlyRoot { get; init; }
    public bool NoNewPrivileges { get; init; }
    public ImmutableArray<string> AddCapabilities { get; init; } = [];
    public ImmutableArray<string> DropCapabilities { get; init; } = [];

    /// <summary>
    /// A file with the session's deadline. After the deadline, the pod must be killed even if the
    /// drone does not work. Null for pods that need not be unique.
    /// </summary>
    public string? DeadlineFile { get; init; }

    /// <summary>
    /// The program must not start after this time, for example if its image took too long. The
    /// result is then <see cref="OrderOutcome.TooLate"/>. Null: no limit.
    /// </summary>
    public HostTime? StartBefore { get; init; }
}

/// <summary>What a container requests and may use. Zero means none.</summary>
public readonly record struct ContainerAmounts(long MilliCpuRequest, long MilliCpuLimit, long MemoryLimitBytes)
{
    /// <summary>The weight for the kernel's scheduler, as in Kubernetes.</summary>
    public long Shares => Math.Max(2, MilliCpuRequest * 1024 / 1000);

    /// <summary>Microseconds of processor time in each period of 100 ms; 0 without a limit.</summary>
    public long Quota => MilliCpuLimit > 0 ? Math.Max(1000, MilliCpuLimit * 100) : 0;

    /// <summary>See <see cref="Quota"/>.</summary>
    public long Period => MilliCpuLimit > 0 ? 100_000 : 0;
}

/// <summary>A path of the host that is mounted in a container. The target is absolute.</summary>
public sealed record MountSpec(
    string Source, string Target, bool ReadOnly, bool IsDirectory, string Volume = "", string? Propagation = null)
{
    /// <summary>True if the mounts below the source are read-only too.</summary>
    public bool RecursiveReadOnly { get; init; }

    /// <summary>True if the drone made the source for pods. An engine with SELinux must label it, or the container is denied.</summary>
    public bool NeedsLabel { get; init; }

    /// <summary>True for an image volume. That is an overlay, whose ids the kernel cannot map into a user namespace.</summary>
    public bool IsImage { get; init; }
}

/// <summary>A device of the machine in a container.</summary>
public sealed record DeviceSpec(string Source, string Target, bool ReadOnly);

/// <summary>The result of a command inside a container.</summary>
/// <param name="ExitCode">Null if the command did not end in time or could not be run.</param>
public sealed record ExecOutcome(int? ExitCode, string Output, string Problem);

/// <summary>One log line, without its line break.</summary>
/// <param name="Stream"><c>stdout</c> or <c>stderr</c>.</param>
/// <param name="Whole">False if the line continues in the next one.</param>
public readonly record struct LogLine(DateTimeOffset At, string Stream, ReadOnlyMemory<byte> Text, bool Whole);
