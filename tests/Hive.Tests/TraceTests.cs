using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text;
using Hive.EndToEnd.World;
using Xunit;

namespace Hive.Tests;

/// <summary>Checks the spans that a trace collector receives.</summary>
public sealed class TraceTests
{
    [Fact]
    public async Task Trace_collector_gets_the_spans_of_a_write_and_of_a_pod()
    {
        int port = FreePorts.Take(1)[0];
        using var collector = new HttpListener();
        collector.Prefixes.Add($"http://127.0.0.1:{port}/");
        collector.Start();
        var received = new ConcurrentQueue<string>();
        Task serving = ServeAsync(collector, received);
        var environment = new Dictionary<string, string>
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}"),
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            ["OTEL_BSP_SCHEDULE_DELAY"] = "100",
        };
        await using (TestCluster cluster = await TestCluster.StartAsync(queens: 1, drones: 1, environment: environment))
        {
            (await cluster.KubectlAsync("run", "traced", "--image=hive.io/sample-web:1")).Must();

            foreach (string span in new[] { "create pods", "log and apply", "image hive.io/sample-web:1", "container traced", "pod start" })
            {
                await Poll.UntilAsync(() => received.Any(batch => batch.Contains(span, StringComparison.Ordinal)),
                    $"the collector has a span \"{span}\"");
            }
        }
        collector.Stop();
        await serving;
    }

    /// <summary>The batches are protobuf, in which names are plain text.</summary>
    private static async Task ServeAsync(HttpListener collector, ConcurrentQueue<string> received)
    {
        try
        {
            while (true)
            {
                HttpListenerContext call = await collector.GetContextAsync();
                using var body = new MemoryStream();
                await call.Request.InputStream.CopyToAsync(body);
                received.Enqueue(Encoding.Latin1.GetString(body.ToArray()));
                call.Response.Close();
            }
        }
        catch (Exception stopped) when (stopped is HttpListenerException or ObjectDisposedException)
        {
            // The test has ended.
        }
    }
}
