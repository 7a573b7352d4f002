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
    public const string Container = BackupHookRights.Container, Timeout = "hive.io/backup-timeout";

    private const int Output = 1, Errors = 2, Status = 3, Channels = 5, KeptCharacters = 300;

    /// <summary>True if the pod runs and has a hook. The volumes of other pods are copied as they are.</summary>
    public static bool AppliesTo(Pod pod) =>
        pod.Status.Phase == PodPhase.Running
            && (pod.Metadata.Annotations.ContainsKey(Before) || pod.Metadata.Annotations.ContainsKey(After));

    /// <summary>A JSON array is the command itself, for images without a shell. Any other text is a line for the shell.</summary>
    public static string[] CommandOf(string text)
    {
        try
        {
            if (DeepJson.Parse(text) is JsonArray { Count: > 0 } words) return [.. words.Select(word => $"{word}")];
        }
        catch (JsonException)
        {
            // A line for the shell may begin with a bracket too.
        }
        return ["/bin/sh", "-c", text];
    }

    /// <summary>Runs one hook, if the pod has it. Returns why it has failed, or null.</summary>
    /// <param name="hook"><see cref="Before"/> or <see cref="After"/>.</param>
    public static async Task<string?> RunAsync(KubernetesClient client, Pod pod, string hook, CancellationToken cancellation)
    {
        StringMap notes = pod.Metadata.Annotations;
        if (notes.Get(hook) is not { } text) return null;
        TimeSpan time = BackupLimits.Hook;
        if (notes.Get(Timeout) is { } written && (!Moment.TrySpan(written, out time) || time > BackupLimits.LongStep))
        {
            return $"{Timeout} is \"{written}\", and needs a duration of at most 6h, such as 30m";
        }
        string container = notes.Get(Container) ?? pod.Spec.Containers[0].Name;
        string path = $"/api/v1/namespaces/{pod.Metadata.Namespace}/pods/{pod.Metadata.Name}/exec?stdout=true&stderr=true"
            + $"&container={Uri.EscapeDataString(container)}"
            + string.Concat(CommandOf(text).Select(word => "&command=" + Uri.EscapeDataString(word)));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(time);
        try
        {
            return await ExecAsync(client, path, limit.Token) is { } problem ? TerminalText.Escape(problem) : null;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return string.Create(CultureInfo.InvariantCulture, $"it took more than {time.TotalSeconds:0} s; {Timeout} allows more");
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
