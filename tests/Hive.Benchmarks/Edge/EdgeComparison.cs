using System.Diagnostics;
using Hive.TestKit;

namespace Hive.Benchmarks.Edge;

/// <summary>A drone's Ingress beside nginx and Traefik, and its DNS beside CoreDNS, by turns.</summary>
internal static class EdgeComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks edge [--hive PROGRAM] [--rounds 5] [--seconds 2] [--only TEXT] [--routes 0] [--before PROGRAM]
                 the Ingress and DNS beside nginx, traefik and coredns of the PATH, under wrk and dnsperf; as root, with tests/isolated
                 --before compares the Ingress with that of an earlier hive, in place of the peers
        """;

    private const int Connections = 32;

    private static readonly (string Name, bool IsTls, string File, string[] Words)[] Loads =
    [
        ("1 kB by HTTP", false, "small", []), ("1 kB by TLS", true, "small", []), ("1 MB by TLS", true, "large", []),
        ("new TLS connection", true, "small", ["-H", "Connection: close"]),
    ];

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--rounds", "--seconds", "--only", "--routes", "--before") is not { } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        int seconds = options.Number("--seconds", 2);
        await using EdgeSite site = await EdgeSite.StartAsync(options.Hive);
        await site.AddRoutesAsync(options.Number("--routes", 0));
        string? before = options.Text("--before");
        EdgeServer[] proxies = before is null
            ? [site.Ingress, await EdgePeers.StartNginxAsync(site), await EdgePeers.StartTraefikAsync(site)]
            : [site.Ingress, await site.StartSecondDroneAsync(before)];
        EdgeServer[] resolvers = before is null ? [site.Dns, await EdgePeers.StartCoreDnsAsync(site)] : [site.Dns];
        FigureTable ingress = new([.. proxies.Select(one => one.Name)]), dns = new([.. resolvers.Select(one => one.Name)]);
        foreach ((string name, bool isTls, string file, string[] words) in Loads)
        {
            string UrlOf(EdgeServer proxy) => isTls ? $"https://localhost:{proxy.TlsPort}/{file}" : $"http://localhost:{proxy.Port}/{file}";
            await CompareAsync(ingress, name, proxies, proxy => RequestAsync(proxy, UrlOf(proxy), seconds, words));
        }
        if (before is null) await CompareAsync(dns, "a Service's name", resolvers, server => ResolveAsync(site, server, seconds));
        ingress.Print();
        if (before is null) dns.Print();
        return 0;

        async Task CompareAsync(FigureTable table, string name, EdgeServer[] servers, Func<EdgeServer, Task<Sample>> load)
        {
            if (!name.Contains(options.Text("--only") ?? "", StringComparison.Ordinal)) return;
            Console.WriteLine($"measuring {name}");
            for (int round = 0; round < options.Number("--rounds", 5); round++)
            {
                foreach ((int side, EdgeServer server) in servers.Index())
                {
                    cancellation.ThrowIfCancellationRequested();
                    (long answers, double took, TimeSpan processor) = await load(server);
                    table.Add($"{name}, a second", side, answers / took);
                    table.Add($"{name}, CPU µs", side, processor.TotalMicroseconds / answers);
                }
            }
        }
    }

    /// <summary>The start of a run does not count, because it has the handshakes of connections that stay open.</summary>
    private static async Task<Sample> RequestAsync(EdgeServer proxy, string url, int seconds, string[] words)
    {
        Task run = EdgeLoad.RequestAsync(url, seconds, Connections, words);
        await Task.Delay(TimeSpan.FromSeconds(0.6));
        (TimeSpan used, long served, Stopwatch time) = (proxy.ProcessorTime, await EdgeSite.CountAsync(), Stopwatch.StartNew());
        await Task.Delay(TimeSpan.FromSeconds(seconds - 0.7));
        used = proxy.ProcessorTime - used;
        var sample = new Sample(await EdgeSite.CountAsync() - served, time.Elapsed.TotalSeconds, used);
        await run;
        return sample;
    }

    private static async Task<Sample> ResolveAsync(EdgeSite site, EdgeServer server, int seconds)
    {
        TimeSpan before = server.ProcessorTime;
        return new Sample(await EdgeLoad.ResolveAsync(site, server, seconds), seconds, server.ProcessorTime - before);
    }

    private sealed record Sample(long Answers, double Seconds, TimeSpan Processor);
}
