using System.Net.Sockets;
using Grpc.Core;
using Grpc.Net.Client;
using Hive.Drone.Shell.PluginApi;
using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>The connection to one device plugin, and its devices as last listed. Its calls throw <see cref="RpcException"/>.</summary>
internal sealed class DevicePlugin : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30), RetryAfter = TimeSpan.FromMilliseconds(500);

    /// <summary>A plugin may register before its own socket listens.</summary>
    private const int FirstTries = 20;
    private readonly CancellationTokenSource _stop = new();
    private readonly GrpcChannel _channel;
    private readonly PluginApi.DevicePlugin.DevicePluginClient _client;
    private readonly Task _following;
    private PluginOptions _options = new();
    private volatile bool _hasListed;
    private volatile int _count;
    private volatile string[] _healthy = [];

    /// <param name="changed">Gets why the plugin is gone, or an empty text.</param>
    public DevicePlugin(string socket, Action<string> changed)
    {
        _channel = ChannelTo(socket);
        _client = new(_channel);
        _following = FollowAsync(changed);
    }

    /// <summary>The number of all devices, and the ids of the healthy ones. None is healthy while the plugin is away.</summary>
    public (int Count, string[] Healthy) Devices => (_count, _healthy);

    public bool HasListed => _hasListed;

    public static GrpcChannel ChannelTo(string socket) => GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
    {
        HttpHandler = new SocketsHttpHandler
        {
            ConnectCallback = (_, cancellation) => Dialing.ConnectAsync(
                new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified),
                new UnixDomainSocketEndPoint(socket), cancellation),
            UseProxy = false,
        },
        DisposeHttpClient = true,
    });

    /// <summary>Chooses among free devices, with the plugin's preferences if it has any.</summary>
    public async Task<string[]> ChooseAsync(string[] required, string[] free, int count, CancellationToken cancellation)
    {
        IEnumerable<string> preferred = [];
        if (_options.HasPreferences && required.Length < count)
        {
            var choice = new Choice { Available = { required, free }, Required = { required }, Count = count };
            DeviceSets answer = await _client.GetPreferredAllocationAsync(new Choices { Containers = { choice } }, Within(cancellation));
            preferred = answer.Containers.SelectMany(set => set.Ids).Where(id => free.Contains(id));
        }
        return [.. required.Concat(preferred).Concat(free).Distinct().Take(count)];
    }

    /// <summary>Prepares the devices for the start of a container. Null if the plugin's answer is empty.</summary>
    public async Task<Grant?> PrepareAsync(IEnumerable<string> ids, CancellationToken cancellation)
    {
        var set = new DeviceSet { Ids = { ids } };
        Grants grants = await _client.AllocateAsync(new DeviceSets { Containers = { set } }, Within(cancellation));
        if (_options.NeedsPreStart) await _client.PreStartContainerAsync(set, Within(cancellation));
        return grants.Containers.FirstOrDefault();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _following;
        _channel.Dispose();
        _stop.Dispose();
    }

    private static CallOptions Within(CancellationToken cancellation) =>
        new(deadline: DateTime.UtcNow + Patience, cancellationToken: cancellation);

    private async Task FollowAsync(Action<string> changed)
    {
        string problem = "it ended its list of devices";
        try
        {
            _options = await OptionsAsync();
            using AsyncServerStreamingCall<DeviceList> call = _client.ListAndWatch(new Empty(), cancellationToken: _stop.Token);
            await foreach (DeviceList list in call.ResponseStream.ReadAllAsync(_stop.Token))
            {
                Device[] devices = [.. list.Devices.DistinctBy(device => device.Id)];
                (_count, _healthy) = (devices.Length, [.. devices.Where(device => device.Health == "Healthy").Select(device => device.Id)]);
                _hasListed = true;
                changed("");
            }
        }
        catch (Exception failure) when (failure is RpcException or OperationCanceledException)
        {
            problem = (failure as RpcException)?.Status.Detail ?? failure.Message;
        }
        _healthy = [];
        if (!_stop.IsCancellationRequested) changed(problem);
    }

    private async Task<PluginOptions> OptionsAsync()
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                return await _client.GetDevicePluginOptionsAsync(new Empty(), Within(_stop.Token));
            }
            catch (RpcException failure) when (failure.StatusCode == StatusCode.Unavailable && attempt < FirstTries)
            {
                await Task.Delay(RetryAfter, _stop.Token);
            }
        }
    }
}
