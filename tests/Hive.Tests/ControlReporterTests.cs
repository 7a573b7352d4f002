using Hive.Control;
using Hive.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Hive.Tests;

/// <summary>
/// An exception in a controller or in the scheduler is a bug in Hive, so it must be visible to the
/// operator.
/// </summary>
public sealed class ControlReporterTests
{
    [Fact]
    public void Exception_of_a_controller_is_logged_with_its_object_and_counted()
    {
        var log = new KeptLog();
        var reporter = new ControlReporter(log);

        reporter.ReconcileFailed("deployment-controller", new ObjectKey("deployments", "shop", "web"),
            new InvalidOperationException("no such field"));
        reporter.ReconcileFailed("deployment-controller", new ObjectKey("deployments", "shop", "web"),
            new InvalidOperationException("no such field"));

        (LogLevel level, string text) = log.Lines[0];
        Assert.Equal(LogLevel.Error, level);
        Assert.Contains("deployment-controller", text, StringComparison.Ordinal);
        Assert.Contains("shop/web", text, StringComparison.Ordinal);
        Assert.Contains("no such field", text, StringComparison.Ordinal);
        var metrics = new MetricsText();
        reporter.Write(metrics);
        Assert.Contains("hive_control_failures_total{controller=\"deployment-controller\"} 2\n", metrics.ToString(),
            StringComparison.Ordinal);
    }
}
