namespace Hive.Benchmarks.Edge;

/// <summary>A drone's Ingress beside nginx and Traefik, and its DNS beside CoreDNS, by turns.</summary>
internal static class EdgeComparison
{
    public const string Usage =
        """
        usage: Hive.Benchmarks edge [--hive PROGRAM] [--rounds 5] [--seconds 2] [--only TEXT]
                 the Ingress and DNS beside nginx, traefik and coredns of the PATH, under wrk and dnsperf; as root, with tests/isolated
        """;

    private const int Connections = 32;

    private static readonly (string Name, bool IsTls, string File, string[] Words)[] Loads =
    [
        ("1 kB by HTTP", false, "small", []), ("1 kB by TLS", true, "small", []), ("1 MB by TLS", true, "large", []),
        ("new TLS connection", true, "small", ["-H", "Connection: close"]),
    ];

    public static async Task<int> RunAsync(string[] args, CancellationToken cancellation)
    {
        if (BenchmarkOptions.Read(args, "--hive", "--rounds", "--seconds", "--only") is not { } options)
        {
            await Console.Error.WriteLineAsync(Usage);
            return 2;
        }
        int seconds = options.Number("--seconds", 2);
        await using EdgeSite site = await EdgeSite.StartAsync(options.Hive);
        EdgeServer[] proxies = [site.Ingress, await EdgePeers.StartNginxAsync(site), await EdgePeers.StartTraefikAsync(site)];
        EdgeServer[] resolvers = [site.Dns, await EdgePeers.StartCoreDnsAsync(site)];
        FigureTable ingress = new([.. proxies.Select(one => one.Name)]), dns = new([.. resolvers.Select(one => one.Name)]);
        foreach ((string name, bool isTls, string file, string[] words) in Loads)
        {
            string UrlOf(EdgeServer proxy) => isTls ? $"https://localhost:{proxy.TlsPort}/{file}" : $"http://localhost:{proxy.Port}/{file}";
            await CompareAsync(ingress, name, proxies, proxy => EdgeLoad.RequestAsync(UrlOf(proxy), seconds, Connections, words));
        }
        await CompareAsync(dns, "a Service's name", resolvers, server => EdgeLoad.ResolveAsync(site, server, seconds));
        ingress.Print();
        dns.Print();
        return 0;

        // Round 0 warms the servers up.
        async Task CompareAsync(FigureTable table, string name, EdgeServer[] servers, Func<EdgeServer, Task<long>> load)
        {
            if (!name.Contains(options.Text("--only") ?? "", StringComparison.Ordinal)) return;
            Console.WriteLine($"measuring {name}");
            for (int round = 0; round <= options.Number("--rounds", 5); round++)
            {
                foreach ((int side, EdgeServer server) in servers.Index())
                {
                    cancellation.ThrowIfCancellationRequested();
                    TimeSpan before = server.ProcessorTime;
                    long answers = await load(server);
                    if (round == 0) continue;
                    table.Add($"{name}, a second", side, (double)answers / seconds);
                    table.Add($"{name}, processor µs", side, (server.ProcessorTime - before).TotalMicroseconds / answers);
                }
            }
        }
    }
}
