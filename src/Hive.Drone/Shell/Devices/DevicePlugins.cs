using System.Collections.Immutable;
using System.Net.Sockets;
using System.Text;
using Hive.Drone.Shell.PluginApi;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Loops;

namespace Hive.Drone.Shell;

/// <summary>
/// The device plugins that have registered with this drone. The names of their resources are stored, so
/// that after a restart a container waits for its plugin and does not start without its devices.
/// </summary>
internal sealed class DevicePlugins
{
    private const string Version = "v1beta1", OwnSocket = "kubelet.sock";
    private const int MostResources = 256, LongestSocketPath = 107;
    private static readonly TimeSpan LongestCall = TimeSpan.FromSeconds(30);
    private readonly DroneOptions _options;
    private readonly string _namesFile;
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _firstResource = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ImmutableSortedDictionary<string, DevicePlugin?> _plugins;

    public DevicePlugins(DroneOptions options)
    {
        (_options, _namesFile) = (options, Path.Combine(options.DataDirectory, "device-resources"));
        _plugins = (File.Exists(_namesFile) ? SystemFile.ReadLines(_namesFile) : []).Where(IsResourceName).Distinct()
            .ToImmutableSortedDictionary(name => name, DevicePlugin? (_) => null, StringComparer.Ordinal);
        if (!_plugins.IsEmpty) _firstResource.SetResult();
    }

    /// <summary>Completes when the node has the resource of a plugin. On most nodes it never does.</summary>
    public Task FirstResource => _firstResource.Task;

    /// <summary>Raised when the devices of a plugin have changed.</summary>
    public event Action? Changed;

    /// <summary>By resource. Null while its plugin has not registered with this process.</summary>
    public ImmutableSortedDictionary<string, DevicePlugin?> All => Volatile.Read(ref _plugins);

    /// <summary>Adds all devices to the capacity, and the healthy ones to the allocatable resources.</summary>
    public NodeStatus AddTo(NodeStatus status) => All.Aggregate(status, (sum, plugin) => sum with
    {
        Capacity = sum.Capacity.With(plugin.Key, Quantity.FromValue(plugin.Value?.Devices.Count ?? 0)),
        Allocatable = sum.Allocatable.With(plugin.Key, Quantity.FromValue(plugin.Value?.Devices.Healthy.Length ?? 0)),
    });

    /// <summary>The health of a device. It is unknown until the plugin has listed its devices to this process.</summary>
    public string HealthOf(string resource, string id)
    {
        if (All.GetValueOrDefault(resource) is not { HasListed: true } plugin) return ResourceHealthStatus.Unknown;
        return plugin.Devices.Healthy.Contains(id) ? ResourceHealthStatus.Healthy : ResourceHealthStatus.Unhealthy;
    }

    /// <summary>Accepts registrations until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        CancellationToken cancellation = run.Cancellation;
        string? folder = _options.VarFolder is { } root ? Path.Combine(root, "lib", "kubelet", "device-plugins") : null;
        using Socket? listener = folder is null ? null : await TryListenAsync(folder, cancellation);
        if (listener is null) return;
        var calls = new List<Task>();
        try
        {
            while (true)
            {
                Task served = ServeAsync(await AcceptAsync(listener, run), folder!, cancellation);
                _options.Loops.Observe("device-plugins", served);
                calls.Add(served);
                calls.RemoveAll(call => call.IsCompleted);
            }
        }
        finally
        {
            await run.CancelAsync();
            await Task.WhenAll(calls);
            foreach (DevicePlugin plugin in All.Values.OfType<DevicePlugin>()) await plugin.DisposeAsync();
        }
    }

    /// <summary>Tries again after an error, such as a lack of file descriptors.</summary>
    private static async Task<Socket> AcceptAsync(Socket listener, LoopRun run)
    {
        while (true)
        {
            try
            {
                ValueTask<Socket> next = listener.AcceptAsync(run.Cancellation);
                // A wait ends the step as a success, so an immediate error must come first.
                return next.IsFaulted ? await next : await run.IdleAsync(next);
            }
            catch (SocketException failure)
            {
                run.Fail($"device plugins cannot register: {failure.Message}");
                await run.PauseAsync(LoopLimits.FirstBackoff);
            }
        }
    }

    private static bool IsResourceName(string name) => name.Split('/') is [var domain, _] && Names.QualifiedName(name) is null
        && !("." + domain).EndsWith(".kubernetes.io", StringComparison.Ordinal) && !name.StartsWith("requests.", StringComparison.Ordinal);

    private static Socket NewSocket() => new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    private static async Task<bool> AnswersAsync(UnixDomainSocketEndPoint address, CancellationToken cancellation)
    {
        using Socket probe = NewSocket();
        try
        {
            await probe.ConnectAsync(address, cancellation);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private async Task<Socket?> TryListenAsync(string folder, CancellationToken cancellation)
    {
        Socket listener = NewSocket();
        try
        {
            var address = new UnixDomainSocketEndPoint(Path.Combine(folder, OwnSocket));
            if (await AnswersAsync(address, cancellation)) throw new IOException($"another drone or a kubelet listens on {address}");
            Directory.CreateDirectory(Path.GetDirectoryName(folder)!);
            PrivateFiles.CreateFolder(folder);
            // Plugins register again when their socket disappears.
            foreach (string file in Directory.GetFiles(folder))
            {
                if (HostCalls.TypeOf(file) == UnixFileType.Socket) File.Delete(file);
            }
            listener.Bind(address);
            listener.Listen();
            return listener;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or SocketException or ArgumentException)
        {
            listener.Dispose();
            _options.Log.NoDevicePlugins(failure.Message);
            return null;
        }
    }

    private async Task ServeAsync(Socket socket, string folder, CancellationToken cancellation)
    {
        await using var connection = new NetworkStream(socket, ownsSocket: true);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(LongestCall);
        try
        {
            await RegistrationCall.ServeAsync(
                connection, message => RegisterAsync(RegisterRequest.Parser.ParseFrom(message), folder), limit.Token);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException)
        {
            // A plugin closes its connection after the answer. One that gets no answer registers again.
        }
    }

    private async Task<string?> RegisterAsync(RegisterRequest request, string folder)
    {
        string resource = request.Resource, socket = Path.Join(folder, request.Endpoint);
        if (request.Version != Version) return $"this node supports only the version {Version} of the device plugin API";
        if (!IsResourceName(resource)) return "the resource needs a name such as example.com/device, outside of kubernetes.io";
        if (request.Endpoint.Length == 0 || request.Endpoint.Split('/').Contains("..")
            || Encoding.UTF8.GetByteCount(socket) > LongestSocketPath)
        {
            return "the endpoint must be the name of a socket in the folder of device plugins";
        }
        DevicePlugin? earlier;
        lock (_gate)
        {
            if (!_plugins.TryGetValue(resource, out earlier))
            {
                if (_plugins.Count >= MostResources) return $"this node has {MostResources} resources of device plugins already";
                WholeFiles.Write(_namesFile, Encoding.UTF8.GetBytes(string.Join('\n', _plugins.Keys.Append(resource))));
            }
            Volatile.Write(ref _plugins, _plugins.SetItem(resource, new DevicePlugin(socket, problem =>
            {
                if (problem.Length > 0) _options.Log.DevicePluginLost(resource, problem);
                Changed?.Invoke();
            })));
        }
        _firstResource.TrySetResult();
        // The first list may have come before the plugin was entered.
        Changed?.Invoke();
        if (earlier is not null) await earlier.DisposeAsync();
        return null;
    }
}
