using Hive.Api.Http;
using Hive.Api.Limits;
using Hive.Api.Protocol;
using Hive.Api.Tunnels;
using Hive.Objects;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Subresources;

/// <summary>GET pods/NAME/log: reads the log from the pod's drone and streams it to the client.</summary>
public sealed class PodLog(PodLocator pods, DroneDialer dialer, DroneTunnel tunnel, MergedLog merged, ApiLimits limits)
{
    private static readonly string[] Passed = ["follow", "tailLines", "sinceSeconds", "sinceTime", "timestamps", "previous", "limitBytes"];
    private static readonly string[] Numbers = ["tailLines", "sinceSeconds", "limitBytes"];

    public async ValueTask<StatusError?> RunAsync(ResourceCall call)
    {
        if (CheckNumbers(call) is { } wrong) return wrong;
        if (call.Request.Query.Flag("merged")) return await merged.RunAsync(call);
        if (!(await pods.FindAsync(call)).TryGet(out LocatedPod? located, out StatusError? error))
        {
            if (error != PodLocator.Unscheduled(call.Name)) return error;
            call.Request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
            return null;
        }
        if (Waiting(located.Pod, located.Container, call.Request.Query.Flag("previous")) is { } early) return early;
        return await StreamAsync(call, located.Drone, located.Container);
    }

    private async ValueTask<StatusError?> StreamAsync(ResourceCall call, DroneAddress drone, string container)
    {
        string path =
            $"/containerLogs/{Uri.EscapeDataString(call.Namespace)}/{Uri.EscapeDataString(call.Name)}/{Uri.EscapeDataString(container)}";
        IEnumerable<string> pairs = Passed.Where(call.Request.Query.Has)
            .Select(name => $"{name}={Uri.EscapeDataString(call.Request.Query.Text(name))}");
        if (DroneTunnel.IsAskedFor(call.Request.Http)) return await tunnel.RunAsync(call, drone, path);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation);
        timeout.CancelAfter(limits.DroneTimeout);
        try
        {
            using HttpResponseMessage answer = await dialer.SendAsync(HttpMethod.Get, drone,
                $"{path}?{string.Join('&', pairs)}", null, timeout.Token);
            timeout.CancelAfter(Timeout.InfiniteTimeSpan);
            if (!answer.IsSuccessStatusCode) return await PodLocator.RefusedAsync(answer, timeout.Token);
            if (!call.Request.TryBecomeStream()) return StatusErrors.Overloaded;
            HttpResponse response = call.Request.Http.Response;
            response.StatusCode = 200;
            response.ContentType = "text/plain";
            response.Headers.CacheControl = "no-cache, private";
            await response.StartAsync(call.Cancellation);
            await using Stream log = await answer.Content.ReadAsStreamAsync(timeout.Token);
            await PumpAsync(log, response, timeout.Token);
            return null;
        }
        catch (Exception failed) when (!call.Request.Http.Response.HasStarted && !call.Cancellation.IsCancellationRequested
            && failed is HttpRequestException or IOException or OperationCanceledException)
        {
            return StatusErrors.Unavailable(
                $"drone {drone.Node} at {drone.Host}:{drone.Port} cannot be reached: {(failed.InnerException ?? failed).Message}");
        }
    }

    private static async ValueTask PumpAsync(Stream log, HttpResponse response, CancellationToken cancellation)
    {
        byte[] buffer = new byte[32 * 1024];
        await response.BodyWriter.FlushAsync(cancellation);
        while (true)
        {
            int read = await log.ReadAsync(buffer, cancellation);
            if (read == 0) return;
            await response.BodyWriter.WriteAsync(buffer.AsMemory(0, read), cancellation);
        }
    }

    private static StatusError? CheckNumbers(ResourceCall call)
    {
        foreach (string name in Numbers)
        {
            if (!call.Request.Query.Number(name).TryGet(out long? value, out StatusError? error)) return error;
            long least = name == "tailLines" ? 0 : 1;
            if (value < least)
            {
                string bound = least == 0 ? "must be greater than or equal to 0" : "must be greater than 0";
                return StatusErrors.Invalid("PodLogOptions", "", call.Name, CauseType.FieldValueInvalid, name,
                    $"Invalid value: {value}: {bound}");
            }
        }
        string since = call.Request.Query.Text("sinceTime");
        return since.Length > 0 && !Time.TryParse(since, out _)
            ? StatusErrors.BadRequest($"parsing time \"{since}\" as RFC 3339 failed")
            : null;
    }

    private static StatusError? Waiting(Pod pod, string container, bool previous)
    {
        ContainerStatus? status = pod.Status.ContainerStatuses.Concat(pod.Status.InitContainerStatuses)
            .FirstOrDefault(known => known.Name == container);
        string name = pod.Metadata.Name;
        if (previous)
        {
            return status?.LastState.Terminated is null
                ? StatusErrors.BadRequest($"previous terminated container \"{container}\" in pod \"{name}\" not found")
                : null;
        }
        bool never =
            status is null || (status.State.Running is null && status.State.Terminated is null && status.LastState.Terminated is null);
        string reason = status?.State.Waiting?.Reason ?? (status is null && pod.Status.Phase == "Pending" ? "ContainerCreating" : "");
        return never && reason.Length > 0
            ? StatusErrors.BadRequest($"container \"{container}\" in pod \"{name}\" is waiting to start: {reason}")
            : null;
    }
}
