using System.Diagnostics;
using System.Net;
using System.Text;
using Hive.TestKit;

namespace Hive.Benchmarks.Kubernetes;

/// <summary>The work that is given to an API server, and how long it took.</summary>
internal sealed class ApiLoad(ApiTarget target)
{
    private const string Pods = "/api/v1/namespaces/bench/pods";
    private const int FillClients = 16;

    // A usual pod. It names a scheduler that does not run, so that Hive's own has no more work than Kubernetes' absent one.
    private const string Pod = """
        {"apiVersion":"v1","kind":"Pod","metadata":{"name":"NAME","labels":{"app":"web","tier":"front"},"annotations":{"example.com/owner":"team-a"}},
        "spec":{"schedulerName":"none","containers":[{"name":"web","image":"registry.example.com/web:1.4.2","ports":[{"name":"http","containerPort":8080}],
        "env":[{"name":"MODE","value":"production"},{"name":"POD","valueFrom":{"fieldRef":{"fieldPath":"metadata.name"}}}],
        "resources":{"requests":{"cpu":"100m","memory":"128Mi"},"limits":{"memory":"256Mi"}},
        "readinessProbe":{"httpGet":{"path":"/healthz","port":"http"}},"volumeMounts":[{"name":"cache","mountPath":"/cache"}]}],"volumes":[{"name":"cache","emptyDir":{}}]}}
        """;

    private int _next;

    /// <summary>The servers' processor time for each pod of the last <see cref="CreateAsync"/>, without the handshakes.</summary>
    public TimeSpan ProcessorPerPod { get; private set; }

    /// <summary>Makes the namespace. Pods need a service account, which no controller of Kubernetes makes here.</summary>
    public async Task PrepareAsync(CancellationToken cancellation)
    {
        using var client = target.Connect(0);
        await MakeAsync("/api/v1/namespaces", """{"metadata":{"name":"bench"}}""");
        await MakeAsync("/api/v1/namespaces/bench/serviceaccounts", """{"metadata":{"name":"default"}}""");

        async Task MakeAsync(string path, string json)
        {
            using var answer = await client.PostAsync(new Uri(path, UriKind.Relative), Json(json), cancellation);
            if (!answer.IsSuccessStatusCode && answer.StatusCode != HttpStatusCode.Conflict) await FailAsync(answer);
        }
    }

    /// <summary>Clients that each create one pod after the other. The result is pods a second.</summary>
    public async Task<double> CreateAsync(int clients, TimeSpan duration, CancellationToken cancellation)
    {
        var connections = Enumerable.Range(0, clients).Select(number => target.Connect(number)).ToArray();
        foreach (var client in connections) (await client.GetAsync(new Uri("/version", UriKind.Relative), cancellation)).Dispose();
        TimeSpan before = target.Usage().Processor;
        var began = Stopwatch.GetTimestamp();
        var counts = await Task.WhenAll(connections.Select(async client =>
        {
            var count = 0;
            for (; Stopwatch.GetElapsedTime(began) < duration; count++) await CreateOneAsync(client, cancellation);
            return count;
        }));
        var rate = counts.Sum() / Stopwatch.GetElapsedTime(began).TotalSeconds;
        ProcessorPerPod = (target.Usage().Processor - before) / Math.Max(1, counts.Sum());
        foreach (var client in connections) client.Dispose();
        return rate;
    }

    /// <summary>Creates pods until there are as many.</summary>
    public async Task FillAsync(int count, CancellationToken cancellation)
    {
        var connections = Enumerable.Range(0, FillClients).Select(number => target.Connect(number)).ToArray();
        await Parallel.ForEachAsync(Enumerable.Range(0, count), new ParallelOptions
        {
            MaxDegreeOfParallelism = FillClients,
            CancellationToken = cancellation,
        },
            async (number, stop) => await CreateOneAsync(connections[number % FillClients], stop));
        foreach (var client in connections) client.Dispose();
    }

    /// <summary>Deletes all pods. Repeats the request, because kube-apiserver ends each one after a minute.</summary>
    public async Task ClearAsync(CancellationToken cancellation)
    {
        using var client = target.Connect(0);
        while (true)
        {
            using var answer = await client.DeleteAsync(new Uri(Pods + "?gracePeriodSeconds=0", UriKind.Relative), cancellation);
            if (answer.StatusCode == HttpStatusCode.GatewayTimeout) continue;
            if (!answer.IsSuccessStatusCode) await FailAsync(answer);
            return;
        }
    }

    /// <summary>Reads all pods in one answer. The result is milliseconds.</summary>
    public async Task<double> ListAsync(string accept, CancellationToken cancellation)
    {
        using var client = target.Connect(1, accept);
        (await client.GetAsync(new Uri("/version", UriKind.Relative), cancellation)).Dispose();
        var began = Stopwatch.GetTimestamp();
        using var answer = await client.GetAsync(new Uri(Pods, UriKind.Relative), HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (!answer.IsSuccessStatusCode) await FailAsync(answer);
        await answer.Content.CopyToAsync(Stream.Null, cancellation);
        return Stopwatch.GetElapsedTime(began).TotalMilliseconds;
    }

    /// <summary>Creates pods one after the other while watchers wait. The result is the median time in milliseconds from a request to its event, over all watchers.</summary>
    public async Task<double> WatchAsync(int watchers, int writes, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        using var writer = target.Connect(0);
        var version = await VersionAsync(writer, cancellation);
        var clients = Enumerable.Range(0, watchers).Select(number => target.Connect(number)).ToArray();
        var begun = new long[writes];
        var times = Enumerable.Range(0, watchers).Select(_ => new Distribution()).ToArray();
        var open = new CountdownEvent(watchers);
        var readers = clients.Select((client, number) => ReadAsync(client, times[number])).ToArray();
        await Task.Run(() => open.Wait(ended.Token), ended.Token);
        for (var i = 0; i < writes; i++)
        {
            begun[i] = Stopwatch.GetTimestamp();
            await CreateOneAsync(writer, cancellation);
            // The pace of a quiet cluster: each event meets idle watchers.
            await Task.Delay(20, cancellation);
        }
        await Task.WhenAll(readers);
        foreach (var client in clients) client.Dispose();
        open.Dispose();
        var all = new Distribution();
        foreach (var each in times) all.Add(each);
        return all.Percentile(0.5).TotalMilliseconds;

        async Task ReadAsync(HttpClient client, Distribution seen)
        {
            var path = new Uri($"{Pods}?watch=1&resourceVersion={version}", UriKind.Relative);
            using var answer = await client.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, ended.Token);
            open.Signal();
            using var lines = new StreamReader(await answer.Content.ReadAsStreamAsync(ended.Token));
            for (var i = 0; i < writes; i++)
            {
                if (await lines.ReadLineAsync(ended.Token) is null)
                {
                    throw new InvalidOperationException($"{target.Name} ended a watch after {i} events");
                }
                seen.Add(Stopwatch.GetTimestamp() - begun[i]);
            }
        }
    }

    private static async Task<string> VersionAsync(HttpClient client, CancellationToken cancellation)
    {
        var list = await client.GetStringAsync(new Uri(Pods + "?limit=1", UriKind.Relative), cancellation);
        return System.Text.Json.Nodes.JsonNode.Parse(list)!["metadata"]!["resourceVersion"]!.ToString();
    }

    private async Task CreateOneAsync(HttpClient client, CancellationToken cancellation)
    {
        using var answer = await client.PostAsync(new Uri(Pods, UriKind.Relative),
            Json(Pod.Replace("NAME", $"pod-{Interlocked.Increment(ref _next)}", StringComparison.Ordinal)), cancellation);
        if (!answer.IsSuccessStatusCode) await FailAsync(answer);
    }

    private static StringContent Json(string text) => new(text, Encoding.UTF8, "application/json");

    private async Task FailAsync(HttpResponseMessage answer) =>
        throw new InvalidOperationException($"{target.Name} answered {(int)answer.StatusCode}: {await answer.Content.ReadAsStringAsync()}");
}
