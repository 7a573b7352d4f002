using System.Collections.Concurrent;
using System.Threading.Channels;
using Grpc.Core;
using Grpc.Net.Client;
using Hive.Drone.Shell.RegistryApi;
using Hive.Objects;
using Hive.Platform;
using Hive.Platform.Loops;
using Microsoft.Extensions.Logging;

namespace Hive.Drone.Shell;

/// <summary>The CSI drivers of this node. A driver registers by a socket in a folder, and leaves when that socket is removed.</summary>
/// <param name="root">The kubelet's folder. Null if this drone has none.</param>
internal sealed class CsiRegistry(string? root, TimeProvider clock, ILogger log)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10), LookEvery = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstRetry = TimeSpan.FromMilliseconds(100);
    private readonly Channel<bool> _changes = Channel.CreateBounded<bool>(1);

    /// <summary>By the socket that registered them.</summary>
    private readonly ConcurrentDictionary<string, CsiDriver> _drivers = new(StringComparer.Ordinal);

    public event Action? Changed;

    /// <summary>Sorted by name.</summary>
    public IReadOnlyList<CsiDriver> All => [.. _drivers.ToArray()
        .OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => pair.Value)
        .DistinctBy(driver => driver.Name).OrderBy(driver => driver.Name, StringComparer.Ordinal)];

    /// <exception cref="VolumeException">It is not registered.</exception>
    public CsiDriver Find(string name) => All.FirstOrDefault(driver => driver.Name == name)
        ?? throw new VolumeException($"the CSI driver {name} is not registered on this node; check that its pod runs here");

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(LoopRun run)
    {
        ForgetEarlierRun();
        using FileSystemWatcher? watcher = TryWatch();
        if (watcher is null) return;
        await using ITimer timer = clock.CreateTimer(_ => _changes.Writer.TryWrite(true), null, TimeSpan.Zero, LookEvery);
        var sockets = new Dictionary<(string Path, DateTime Made), (CancellationTokenSource Stop, Task Work)>();
        try
        {
            while (await run.IdleAsync(_changes.Reader.ReadAsync(run.Cancellation)))
            {
                HashSet<(string Path, DateTime)> found = SocketsIn(watcher.Path);
                foreach (var gone in sockets.Keys.Except(found).ToArray()) await ForgetAsync(gone);
                foreach (var added in found.Except(sockets.Keys).ToArray())
                {
                    var stop = CancellationTokenSource.CreateLinkedTokenSource(run.Cancellation);
                    sockets[added] = (stop, RegisterAsync(added.Path, stop.Token));
                }
                foreach (var (socket, registration) in sockets)
                {
                    if (registration.Work.Exception?.GetBaseException() is not { } failure) continue;
                    run.Fail($"the driver at {socket.Path} cannot register until it restarts: {failure.Message}");
                }
            }
        }
        finally
        {
            await run.CancelAsync();
            await Task.WhenAll(sockets.Values.Select(one => one.Work)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task ForgetAsync((string Path, DateTime Made) socket)
        {
            sockets.Remove(socket, out var one);
            await one.Stop.CancelAsync();
            await one.Work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            one.Stop.Dispose();
            if (_drivers.TryRemove(socket.Path, out _)) Changed?.Invoke();
        }
    }

    private static HashSet<(string, DateTime)> SocketsIn(string folder) => Directory.Exists(folder)
        ? [.. Directory.GetFiles(folder, "*", new EnumerationOptions { RecurseSubdirectories = true, MaxRecursionDepth = 2 })
            .Where(file => HostCalls.TypeOf(file) == UnixFileType.Socket).Select(file => (file, File.GetLastWriteTimeUtc(file)))]
        : [];

    private FileSystemWatcher? TryWatch()
    {
        if (root is null) return null;
        try
        {
            // The pods of drivers mount these folders, and do not start without them.
            foreach (string name in (string[])["plugins", "pods"]) PrivateFiles.CreateFolder(Path.Combine(root, name));
            string folder = Path.Combine(root, "plugins_registry");
            PrivateFiles.CreateFolder(folder);
            var watcher = new FileSystemWatcher(folder) { IncludeSubdirectories = true };
            watcher.Created += (_, _) => _changes.Writer.TryWrite(true);
            watcher.Deleted += (_, _) => _changes.Writer.TryWrite(true);
            watcher.Renamed += (_, _) => _changes.Writer.TryWrite(true);
            watcher.EnableRaisingEvents = true;
            return watcher;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log.NoCsiDrivers(failure.Message);
            return null;
        }
    }

    /// <summary>A restarted loop registers each driver again, because it may have missed the removal of a socket.</summary>
    private void ForgetEarlierRun()
    {
        if (_drivers.IsEmpty) return;
        _drivers.Clear();
        Changed?.Invoke();
    }

    private async Task RegisterAsync(string socket, CancellationToken cancellation)
    {
        string told = "";
        for (TimeSpan pause = FirstRetry; await TryRegisterAsync(socket, cancellation) is { } problem;)
        {
            // A socket exists a moment before it listens.
            if (problem != told && pause > FirstRetry) log.CsiDriverRefused(socket, told = problem);
            await Task.Delay(pause, clock, cancellation);
            pause = pause * 2 < LookEvery ? pause * 2 : LookEvery;
        }
    }

    /// <summary>Returns null, or why the driver is not registered.</summary>
    private async Task<string?> TryRegisterAsync(string socket, CancellationToken cancellation)
    {
        using GrpcChannel channel = DevicePlugin.ChannelTo(socket);
        var client = new Registration.RegistrationClient(channel);
        CallOptions Within() => new(deadline: DateTime.UtcNow + Patience, cancellationToken: cancellation);
        try
        {
            string? problem = await AdmitAsync(socket, await client.GetInfoAsync(new(), Within()), cancellation);
            await client.NotifyRegistrationStatusAsync(new() { IsRegistered = problem is null, Error = problem ?? "" }, Within());
            return problem;
        }
        catch (RpcException failure)
        {
            return failure.Status.Detail;
        }
    }

    private async Task<string?> AdmitAsync(string socket, Plugin plugin, CancellationToken cancellation)
    {
        if (plugin.Type != "CSIPlugin") return $"this node has no plugins of the type \"{plugin.Type}\"";
        if (!plugin.Versions.Any(version => version.TrimStart('v').Split('.')[0] == "1")) return "this node supports only CSI 1.x";
        if (plugin.Name == LocalStorage.Provisioner || Names.Subdomain(plugin.Name.ToLowerInvariant()) is not null)
        {
            return $"\"{plugin.Name}\" is not a valid name of a driver";
        }
        try
        {
            _drivers[socket] = await CsiDriver.ConnectAsync(plugin.Name, plugin.Endpoint.Length > 0 ? plugin.Endpoint : socket,
                cancellation);
        }
        catch (VolumeException failure)
        {
            return failure.Message;
        }
        Changed?.Invoke();
        return null;
    }
}
