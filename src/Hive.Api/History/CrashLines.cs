using System.Text;
using Hive.Api.Storage;
using Hive.Api.Tunnels;
using Hive.Objects;
using Hive.Platform.Loops;
using Hive.Store;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>Adds the end of the container's log to each new crash. Each queen asks the drone, because logs are not in the store.</summary>
internal sealed class CrashLines(TimelineKeeper keeper, ObjectStorage storage, DroneDialer dialer)
{
    /// <summary>So a drone that does not answer delays no others.</summary>
    private const int AtOnce = 4;

    private const int MostBytes = 64 * 1024;

    public IEnumerable<BackgroundLoop> Loops => Enumerable.Repeat(new BackgroundLoop("crash-logs", RunAsync), AtOnce);

    private async Task RunAsync(LoopRun run)
    {
        await foreach (TimelineRecord crash in run.EachAsync(keeper.Crashes.ReadAllAsync(run.Cancellation)))
        {
            await AddAsync(crash, run.Cancellation);
        }
    }

    private async ValueTask AddAsync(TimelineRecord crash, CancellationToken cancellation)
    {
        if (await FetchAsync(crash, cancellation) is not { Length: > 0 } log) return;
        await keeper.RunAsync(writer => writer.Replace([crash with { Lines = Crashes.LastLines(log) }]), keeper.Limits.DiskTimeout,
            cancellation);
    }

    /// <summary>Null if the drone no longer has the log of that run, or does not answer.</summary>
    private async Task<string?> FetchAsync(TimelineRecord crash, CancellationToken cancellation)
    {
        StoreSnapshot now = storage.Local;
        ContainerRun run = crash.Run!;
        if (!RegistryKeys.TryParse(crash.Head.Key, out RegistryKey? key)
            || storage.Find<Pod>(now, key.Value.Namespace, key.Value.Name)?.Value is not { } pod
            || Crashes.ContainersOf(pod).FirstOrDefault(status => status.Name == run.Container) is not { } container
            || storage.Find<Node>(now, "", pod.Spec.NodeName) is not { } node || DroneAddress.Of(node.Value) is not { } drone)
        {
            return null;
        }
        bool isCurrent = ContainerRun.Of(container, container.State) == run;
        if (!isCurrent && ContainerRun.Of(container, container.LastState) != run) return null;
        string path = string.Join('/', new[] { key.Value.Namespace, key.Value.Name, run.Container }.Select(Uri.EscapeDataString));
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(keeper.Limits.CallTimeout);
        try
        {
            string? log = await ReadAsync(drone, path, previous: !isCurrent, timeout.Token);
            // The drone may have started the container again without having reported it yet.
            return isCurrent && log is "" ? await ReadAsync(drone, path, previous: true, timeout.Token) : log;
        }
        catch (Exception failed) when (
            !cancellation.IsCancellationRequested && failed is HttpRequestException or IOException or OperationCanceledException)
        {
            keeper.Log.TimelineNotAnswered(drone.Node, failed.Message);
            return null;
        }
    }

    private async Task<string?> ReadAsync(DroneAddress drone, string container, bool previous, CancellationToken cancellation)
    {
        string query = $"tailLines={Crashes.MostLines}&limitBytes={MostBytes}{(previous ? "&previous=true" : "")}";
        using HttpResponseMessage answer =
            await dialer.SendAsync(HttpMethod.Get, drone, $"/containerLogs/{container}?{query}", null, cancellation);
        if (!answer.IsSuccessStatusCode) return null;
        await using Stream log = await answer.Content.ReadAsStreamAsync(cancellation);
        byte[] bytes = new byte[MostBytes];
        return Encoding.UTF8.GetString(bytes, 0, await log.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation));
    }
}
