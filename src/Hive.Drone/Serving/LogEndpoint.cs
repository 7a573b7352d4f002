using System.Buffers;
using System.Text;
using Hive.Drone.Pods;
using Hive.Drone.Runtimes;
using Hive.Drone.Serving.Streams;
using Hive.Objects;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Hive.Drone.Serving;

/// <summary>
/// Serves <c>/containerLogs/NAMESPACE/POD/CONTAINER</c>. Uses a WebSocket if the client requests
/// one.
/// </summary>
internal sealed class LogEndpoint(IContainerRuntime runtime, TimeProvider clock)
{
    private const string Base64Protocol = "base64.binary.k8s.io";
    private static readonly string[] SocketProtocols = ["binary.k8s.io", Base64Protocol];

    /// <summary>
    /// Checks the parameters, which are the same for all logs. Returns an error, or an empty text.
    /// </summary>
    public string ProblemOf(IQueryCollection query)
    {
        LogQuery.TryRead(query, clock.GetUtcNow(), out string problem);
        return problem;
    }

    /// <returns>Empty if the request was answered, otherwise the reason why it is refused.</returns>
    public async Task<(int Code, string Reason)> ServeAsync(HttpContext context, PodView pod, string container)
    {
        if (LogQuery.TryRead(context.Request.Query, clock.GetUtcNow(), out string problem) is not { } query) return (400, problem);
        string name = pod.Desired!.Name;
        if (!PodContainers.Of(pod.Desired.Pod).Any(c => c.Name == container))
        {
            return (400, $"container {container} is not valid for pod {name}");
        }
        if ((query.Previous ? Ended(pod, container) : pod.Observed?.LatestStarted(container)) is not { } chosen)
        {
            PodRecord record = pod.Memory.Record;
            bool wasRemovedAfterItsEnd = record.Terminal is not null && record.Of(container).LastExit is not null;
            if (wasRemovedAfterItsEnd && !query.Previous)
            {
                return (400, $"container \"{container}\" in pod \"{name}\" is terminated, and its node has removed it; "
                    + "`hive logs` may still show the end of its log");
            }
            return (400, query.Previous
                ? $"previous terminated container \"{container}\" in pod \"{name}\" not found"
                : $"container \"{container}\" in pod \"{name}\" is waiting to start: {Waiting(pod, container)}");
        }
        try
        {
            if (await OpenAsync(context) is not { } output) return default;
            await using (output) await CopyAsync(output, chosen.RuntimeId, query, context.RequestAborted);
        }
        catch (Exception gone) when (gone is IOException
            || (gone is OperationCanceledException && context.RequestAborted.IsCancellationRequested))
        {
            // The client has disconnected, which is the normal end of a followed log.
            return default;
        }
        return default;
    }

    /// <summary>Opens the stream for the log lines. Null if the request was refused.</summary>
    private static async Task<Stream?> OpenAsync(HttpContext context)
    {
        if (StreamUpgrade.IsWebSocket(context.Request))
        {
            return await StreamUpgrade.AcceptWebSocketAsync(context, SocketProtocols) is var (socket, protocol)
                ? new WebSocketTunnel(socket, writesBase64: protocol == Base64Protocol)
                : null;
        }
        context.Response.ContentType = "text/plain";
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        // A queen waits only a few seconds for the headers, and StartAsync would keep them until the first line.
        await context.Response.Body.FlushAsync(context.RequestAborted);
        return context.Response.Body;
    }

    /// <summary>The attempt that ended last. Null if there is none.</summary>
    private static ObservedContainer? Ended(PodView pod, string container)
    {
        ContainerRecord record = pod.Memory.Record.Of(container);
        return pod.Observed?.Find(container, record.IsDown ? record.Attempt : record.Attempt - 1) is { Phase: ContainerPhase.Exited } ended
            ? ended
            : null;
    }

    private static string Waiting(PodView pod, string container)
    {
        PodStatus status = pod.Desired!.Pod.Status;
        ContainerStatus? shown = status.ContainerStatuses.Concat(status.InitContainerStatuses).FirstOrDefault(c => c.Name == container);
        return shown?.State.Waiting?.Reason is { Length: > 0 } reason ? reason : "ContainerCreating";
    }

    private async Task CopyAsync(Stream output, string runtimeId, LogQuery query, CancellationToken cancellation)
    {
        long left = query.LimitBytes ?? long.MaxValue;
        bool lineBegins = true;
        var whole = new ArrayBufferWriter<byte>();
        long skip = 0;
        if (query.Since is { } from && query.TailLines is { } wanted)
        {
            await foreach (LogLine line in runtime.ReadLogAsync(runtimeId, false, null, cancellation)) skip += line.At >= from ? 1 : 0;
            skip -= wanted;
        }
        // "Since" removes lines before "tail" counts them. So the runtime can count lines only if "since" is not used.
        int? tail = query.Since is null ? query.TailLines : null;
        await foreach (LogLine line in runtime.ReadLogAsync(runtimeId, query.Follow, tail, cancellation))
        {
            if (query.Since is { } since && line.At < since) continue;
            if (skip-- > 0) continue;
            // One write for the whole line, because each write is a message of a WebSocket.
            whole.ResetWrittenCount();
            if (query.Timestamps && lineBegins) Encoding.ASCII.GetBytes(LogTimes.Text(line.At) + " ", whole);
            whole.Write(line.Text.Span);
            if (line.Whole) whole.Write("\n"u8);
            if (!await WriteAsync(whole.WrittenMemory)) return;
            lineBegins = line.Whole;
            if (query.Follow) await output.FlushAsync(cancellation);
        }

        async ValueTask<bool> WriteAsync(ReadOnlyMemory<byte> bytes)
        {
            if (bytes.Length > left) bytes = bytes[..(int)left];
            await output.WriteAsync(bytes, cancellation);
            left -= bytes.Length;
            return left > 0;
        }
    }
}
