using Hive.Queen.Peers;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class RepeatedReasonsTests
{
    [Fact]
    public void Repeated_reason_is_logged_later_with_the_number_of_omitted_lines()
    {
        var time = new FakeTimeProvider();
        var reasons = new RepeatedReasons(TimeSpan.FromMinutes(1), time);

        Assert.Equal(0, reasons.Count("10.0.0.1", "no certificate"));
        Assert.Null(reasons.Count("10.0.0.1", "no certificate"));
        Assert.Null(reasons.Count("10.0.0.1", "no certificate"));
        Assert.Equal(0, reasons.Count("10.0.0.2", "no certificate"));
        Assert.Equal(0, reasons.Count("10.0.0.1", "another cluster"));
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(2, reasons.Count("10.0.0.1", "no certificate"));
    }

    [Fact]
    public void Log_lines_for_many_hosts_are_limited()
    {
        var reasons = new RepeatedReasons(TimeSpan.FromMinutes(1), new FakeTimeProvider());

        int told = Enumerable.Range(0, 1_000).Count(i => reasons.Count($"host {i}", "no certificate") is not null);

        Assert.InRange(told, 1, 300);
    }
}
