using System.Diagnostics;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Hive.Client.Kubernetes;

namespace Hive.EndToEnd.Kubelet;

/// <summary>Takes the steps of one case, and describes the result in lines.</summary>
internal sealed class PodRun(KubernetesClient client, PodWatcher watcher, PodCase subject)
{
    /// <summary>A kubelet looks at its containers once a second, and writes a status in several steps.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(4);

    private readonly List<string> _answers = [];

    private string Path => $"{ComparedNode.Space}/pods/{subject.Name}";

    /// <param name="isExpected">Tells whether the lines are final. Without it, they are final once they stop changing.</param>
    /// <param name="patience">How long to wait for the expected lines.</param>
    public async Task<string[]> RunAsync(string node, Func<string[], bool>? isExpected, TimeSpan patience)
    {
        ApiAnswer created = await client.CreateAsync($"{ComparedNode.Space}/pods", subject.ToPod(node), default);
        if (!created.Ok) return [$"refused: {created.Message}"];
        foreach ((string verb, JsonNode? value) in subject.Steps)
        {
            if (await TakeAsync(verb, value!)) continue;
            _answers.Add($"failed: {verb} {value}");
            break;
        }
        if (isExpected is null) await UntilQuietAsync();
        await ReadOutputAsync();
        if (isExpected is not null) await HoldsAsync(() => Task.FromResult(isExpected(Lines())), patience);
        string[] lines = Lines();
        await client.DeleteAsync(Path, new JsonObject { ["gracePeriodSeconds"] = 1 }, default);
        return lines;
    }

    /// <summary>A state that never comes is a difference like any other, so this does not throw.</summary>
    private static async Task<bool> HoldsAsync(Func<Task<bool>> condition, TimeSpan limit)
    {
        try
        {
            await Poll.UntilAsync(condition, "a state of the pod", limit);
            return true;
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>True before a kubelet's first status, and between the end of a pod and that of its sandbox.</summary>
    private static bool IsUnfinished(string[] lines)
    {
        string? sandbox = lines.FirstOrDefault(line => line.StartsWith("PodReadyToStartContainers", StringComparison.Ordinal));
        bool hasEnded = lines.Contains("phase: Succeeded") || lines.Contains("phase: Failed");
        return hasEnded ? sandbox?.EndsWith("True", StringComparison.Ordinal) == true : sandbox is null;
    }

    private string[] Lines()
    {
        JsonObject pod = watcher.PodOf(subject.Name);
        return [.. watcher.LinesOf(subject.Name).Concat(_answers).Select(line => PodLines.Mask(line, pod))];
    }

    private async Task<bool> TakeAsync(string verb, JsonNode value) => verb switch
    {
        "until" => await ShowsAsync($"{value}"),
        "serving" => await ShowsAsync($"^{value}: .*state={{running") && await HoldsAsync(() => IsServingAsync($"{value}"), Poll.Limit),
        "exec" => await ExecAsync($"{value}"),
        "delete" => await DeleteAsync(value) && await ShowsAsync("^deleted$"),
        "patch" => await PatchAsync(Path, value),
        "status" or "resize" or "ephemeralcontainers" => await PatchAsync($"{Path}/{verb}", value),
        _ => throw new InvalidDataException($"{subject.Name} has the unknown step {verb}"),
    };

    private Task<bool> ShowsAsync(string pattern)
    {
        var regex = new Regex(pattern, RegexOptions.Singleline);
        return HoldsAsync(() => Task.FromResult(watcher.LinesOf(subject.Name).Any(regex.IsMatch)), Poll.Limit);
    }

    private async Task<bool> IsServingAsync(string container) => (await OutputOfAsync(container)).Contains("serving");

    private async Task<bool> DeleteAsync(JsonNode grace) =>
        (await client.DeleteAsync(Path, new JsonObject { ["gracePeriodSeconds"] = grace.DeepClone() }, default)).Ok;

    private async Task<bool> PatchAsync(string path, JsonNode patch) =>
        (await client.PatchAsync(path, patch, KubernetesClient.StrategicMergePatch, default)).Ok;

    private async Task UntilQuietAsync()
    {
        string[] last = [];
        var since = Stopwatch.StartNew();
        await HoldsAsync(() =>
        {
            string[] now = watcher.LinesOf(subject.Name);
            if (!now.SequenceEqual(last) || IsUnfinished(now)) since.Restart();
            last = now;
            return Task.FromResult(since.Elapsed > Quiet);
        }, Poll.Limit);
    }

    private async Task ReadOutputAsync()
    {
        JsonNode spec = watcher.PodOf(subject.Name)["spec"]!;
        string[] lists = ["initContainers", "containers", "ephemeralContainers"];
        foreach (JsonNode? container in lists.SelectMany(list => spec[list]?.AsArray() ?? []))
        {
            string name = $"{container!["name"]}";
            _answers.AddRange((await OutputOfAsync(name)).Select(line => $"{name}> {line}"));
        }
    }

    private async Task<string[]> OutputOfAsync(string container)
    {
        var opened = await client.OpenAsync(HttpMethod.Get, $"{Path}/log?container={container}", null, "", "*/*", default);
        using HttpResponseMessage? response = opened.Response;
        if (response is null) return [$"no log: {opened.Problem}"];
        if (!response.IsSuccessStatusCode) return [$"no log: {(int)response.StatusCode}"];
        return (await response.Content.ReadAsStringAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    private async Task<bool> ExecAsync(string script)
    {
        const int Output = 1, Verdict = 3;
        script = script.Replace("LONG_TEXT", new string('x', 20_000), StringComparison.Ordinal);
        string query = $"container=main&stdout=true&command=sh&command=-c&command={Uri.EscapeDataString($". /functions.sh; {script}")}";
        using WebSocket? socket = (await client.OpenSocketAsync($"{Path}/exec?{query}", "v4.channel.k8s.io", default)).Socket;
        if (socket is null) return false;
        using var limit = new CancellationTokenSource(Poll.Limit);
        var output = new StringBuilder();
        while (true)
        {
            using var message = new MemoryStream();
            await using Stream received = WebSocketStream.CreateReadableMessageStream(socket);
            await received.CopyToAsync(message, limit.Token);
            if (message.ToArray() is not [var channel, .. var content]) return false;
            if (channel == Output) output.Append(Encoding.UTF8.GetString(content));
            if (channel != Verdict || content.Length == 0) continue;
            JsonNode verdict = JsonNode.Parse(content)!;
            output.AppendJoin(' ', verdict["status"], verdict["reason"], verdict["details"]?["causes"]?[0]?["message"]);
            _answers.AddRange(output.ToString().Split('\n').Select(line => $"exec> {line}"));
            return true;
        }
    }
}
