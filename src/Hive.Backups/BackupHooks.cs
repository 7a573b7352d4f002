using System.Globalization;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Api.Admission;
using Hive.Client.Kubernetes;
using Hive.Client.Streams;
using Hive.Objects;
using Hive.Primitives;

namespace Hive.Backups;

/// <summary>Runs the commands that a pod's annotations name for the time before and after its volumes are copied.</summary>
internal static class BackupHooks
{
    public const string Before = BackupHookRights.Before, After = BackupHookRights.After;

    private const int Output = 1, Errors = 2, Status = 3, Channels = 5, KeptCharacters = 300;

    /// <summary>True if the pod runs and has a hook. The volumes of other pods are copied as they are.</summary>
    public static bool AppliesTo(Pod pod) =>
        pod.Status.Phase == PodPhase.Running && (BackupHook.Of(pod, Before) ?? BackupHook.Of(pod, After)) is not null;

    /// <summary>Returns why the hook has failed, or null.</summary>
    public static async Task<string?> RunAsync(KubernetesClient client, Pod pod, BackupHook hook, CancellationToken cancellation)
    {
        string setting = hook.TimeoutAnnotation;
        if (hook.Timeout is not { } time)
        {
            return $"{setting} is \"{pod.Metadata.Annotations.Get(setting)}\", and needs a duration of at most 6h, such as 30m";
        }
        string container = hook.Container ?? pod.Spec.Containers[0].Name;
        string path = $"/api/v1/namespaces/{pod.Metadata.Namespace}/pods/{pod.Metadata.Name}/exec?stdout=true&stderr=true"
            + $"&container={Uri.EscapeDataString(container)}"
            + string.Concat(hook.Command.Select(word => "&command=" + Uri.EscapeDataString(word)));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(time);
        try
        {
            return await ExecAsync(client, path, limit.Token) is { } problem ? TerminalText.Escape(problem) : null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return string.Create(CultureInfo.InvariantCulture, $"it took more than {time.TotalSeconds:0} s; {setting} allows more");
        }
        catch (Exception broken) when (broken is IOException or WebSocketException or JsonException)
        {
            return broken.Message;
        }
    }

    private static async Task<string?> ExecAsync(KubernetesClient client, string path, CancellationToken cancellation)
    {
        (WebSocket? socket, ApiAnswer answer) = await client.OpenSocketAsync(path, "v5.channel.k8s.io", cancellation);
        if (socket is null) return answer.Message;
        await using var channels = new WebSocketChannels(socket, Channels, tellsEnd: true);
        string[] read = await Task.WhenAll(
            EndOfAsync(channels[Status], short.MaxValue, cancellation), EndOfAsync(channels[Errors], KeptCharacters, cancellation),
            EndOfAsync(channels[Output], 0, cancellation));
        JsonNode? status = read[0].Length == 0 ? null : DeepJson.Parse(read[0]);
        if ($"{status?["status"]}" == "Success") return null;
        return $"{status?["message"] ?? "the connection ended before the command did"} {read[1].ReplaceLineEndings(" ")}".Trim();
    }

    /// <summary>Reads all, and keeps only the last characters, because a command may print without end.</summary>
    private static async Task<string> EndOfAsync(Stream channel, int characters, CancellationToken cancellation)
    {
        using var reader = new StreamReader(channel, Encoding.UTF8, leaveOpen: true);
        var kept = new StringBuilder();
        char[] buffer = new char[4096];
        while (await reader.ReadAsync(buffer, cancellation) is > 0 and var read)
        {
            kept.Append(buffer, 0, read).Remove(0, Math.Max(0, kept.Length - characters));
        }
        return kept.ToString();
    }
}
