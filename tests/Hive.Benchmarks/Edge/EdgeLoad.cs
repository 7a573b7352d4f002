using System.Globalization;
using System.Text.RegularExpressions;
using Hive.TestKit;

namespace Hive.Benchmarks.Edge;

/// <summary>Runs the load generators. Each returns the number of good answers, and fails on a wrong one.</summary>
internal static partial class EdgeLoad
{
    [GeneratedRegex(@"(\d+) requests in")]
    private static partial Regex Requests { get; }

    [GeneratedRegex(@"Response codes:\s+NOERROR (\d+) \(100")]
    private static partial Regex Answers { get; }

    public static async Task<long> RequestAsync(string url, int seconds, int connections, params string[] more)
    {
        ToolResult run = (await Tool.RunAsync("wrk", ["-t1", $"-c{connections}", $"-d{seconds}", "--timeout=30", .. more, url])).Must();
        bool isBad = run.Output.Contains("Non-2xx", StringComparison.Ordinal) || run.Output.Contains("errors", StringComparison.Ordinal);
        return isBad ? throw new InvalidOperationException(run.All) : CountIn(run, Requests);
    }

    public static async Task<long> ResolveAsync(EdgeSite site, EdgeServer server, int seconds) => CountIn((await Tool.RunAsync("dnsperf",
        ["-s", server.Address, "-p", $"{server.Port}", "-d", site.PathOf("queries"), "-l", $"{seconds}", "-c", "8"])).Must(), Answers);

    private static long CountIn(ToolResult run, Regex count) => count.Match(run.Output) is { Success: true } found
        ? long.Parse(found.Groups[1].Value, CultureInfo.InvariantCulture)
        : throw new InvalidOperationException(run.All);
}
