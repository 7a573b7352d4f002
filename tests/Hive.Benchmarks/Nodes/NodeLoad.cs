using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.TestKit;

namespace Hive.Benchmarks.Nodes;

/// <summary>Starts and removes pods on one node, and tells what that has cost.</summary>
internal sealed class NodeLoad(NodeTarget target) : IDisposable
{
    /// <summary>The command of the pods. The sandboxes of containerd have the same image, and run its own command.</summary>
    private const string Program = "busybox sleep 7200";
    private const string Pods = "/api/v1/namespaces/default/pods";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10), BetweenLooks = TimeSpan.FromMilliseconds(500);

    private readonly HttpClient _client = target.Api.Connect(0);
    private int _next;

    /// <summary>The image of the next pods. It must have busybox.</summary>
    public string Image { get; set; } = NodeTarget.Image;

    /// <summary>The memory of the node's processes without the programs of its pods, and that of the control plane, in MiB.</summary>
    public (double Node, double ControlPlane) Memory => (
        ProcessTable.Mebibytes(target.FindProcesses().Where(process => !IsProgram(process))), ProcessTable.Mebibytes(target.Api.Processes));

    private int Programs => target.FindProcesses().Count(IsProgram);

    /// <summary>Waits for the node and the service account. Then runs a first pod, which does not count.</summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        await Poll.UntilAsync(() => HasAnyAsync("/api/v1/nodes", cancellation), $"{target.Api.Name} has a node");
        await Poll.UntilAsync(() => HasAnyAsync("/api/v1/namespaces/default/serviceaccounts", cancellation), "a service account");
        await StartAsync(1, cancellation);
        await ClearAsync(cancellation);
    }

    /// <summary>Creates pods at once. The result is the milliseconds until a watch has shown all of them as ready.</summary>
    public async Task<double> StartAsync(int count, CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        string[] names = [.. Enumerable.Range(0, count).Select(_ => $"pod-{++_next}")];
        int before = Programs;
        string version = $"{(await ListAsync(Pods, limit.Token))["metadata"]!["resourceVersion"]}";
        long began = Stopwatch.GetTimestamp();
        Task running = UntilReadyAsync([.. names], version, limit.Token);
        await Task.WhenAll(names.Select(name => CreateAsync(name, limit.Token)));
        await running;
        double took = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        int started = Programs - before;
        return started == count ? took : throw new InvalidOperationException($"{target.Api.Name} runs {started} of {count} programs");
    }

    /// <summary>Deletes all pods, and waits until the node has confirmed that.</summary>
    public async Task ClearAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(Patience);
        using HttpResponseMessage answer = await _client.DeleteAsync(At(Pods), limit.Token);
        answer.EnsureSuccessStatusCode();
        while (await HasAnyAsync(Pods, limit.Token) || Programs > 0)
        {
            await Task.Delay(BetweenLooks, limit.Token);
        }
    }

    public void Dispose() => _client.Dispose();

    private static bool IsProgram(int process) => ProcessTable.Command(process) == Program;

    private static Uri At(string path) => new(path, UriKind.Relative);

    private async Task<JsonNode> ListAsync(string path, CancellationToken cancellation) =>
        JsonNode.Parse(await _client.GetStringAsync(At(path), cancellation))!;

    /// <summary>kube-apiserver ends a watch that falls behind. The next one goes on from its last version.</summary>
    private async Task UntilReadyAsync(HashSet<string> waiting, string version, CancellationToken cancellation)
    {
        while (waiting.Count > 0)
        {
            using var lines = new StreamReader(await _client.GetStreamAsync(At($"{Pods}?watch=1&resourceVersion={version}"), cancellation));
            while (waiting.Count > 0 && await lines.ReadLineAsync(cancellation) is { } line)
            {
                JsonNode pod = JsonNode.Parse(line)!["object"]!;
                string? phase = (string?)(pod["status"] as JsonObject)?["phase"];
                if (phase is null or "Failed") throw new InvalidOperationException($"the watch of {target.Api.Name} shows {line}");
                if (pod.IsReady()) waiting.Remove($"{pod["metadata"]!["name"]}");
                version = $"{pod["metadata"]!["resourceVersion"]}";
            }
        }
    }

    private async Task<bool> HasAnyAsync(string path, CancellationToken cancellation) =>
        (await ListAsync(path + "?limit=1", cancellation))["items"]!.AsArray().Count > 0;

    private async Task CreateAsync(string name, CancellationToken cancellation)
    {
        using var pod = new StringContent($$"""
            {"apiVersion":"v1","kind":"Pod","metadata":{"name":"{{name}}"},
             "spec":{"terminationGracePeriodSeconds":1,"containers":[
              {"name":"main","image":"{{Image}}","command":{{JsonSerializer.Serialize(Program.Split(' '))}} }]} }
            """, Encoding.UTF8, "application/json");
        using HttpResponseMessage answer = await _client.PostAsync(At(Pods), pod, cancellation);
        if (!answer.IsSuccessStatusCode) throw new InvalidOperationException(await answer.Content.ReadAsStringAsync(cancellation));
    }
}
