using System.Collections.Concurrent;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests;

/// <summary>Checks the spans that a trace collector receives.</summary>
public sealed class TraceTests
{
    [Fact]
    public async Task Trace_collector_gets_the_spans_of_a_write_and_of_a_pod()
    {
        var received = new ConcurrentQueue<string>();
        // The batches are protobuf, in which names are plain text.
        await using var collector = MockServer.Tcp(
            async (connection, closing) => received.Enqueue(await MockHttp.AnswerAsync(connection, "200 OK", "", closing)));
        var environment = new Dictionary<string, string>
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = $"http://{collector.Address}",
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
    }
}
