using Hive.Drone.Contracts;
using Hive.Drone.Fence;
using Xunit;

namespace Hive.Drone.Tests.Fence;

public sealed class LeaseClockTests
{
    private static readonly TimeSpan FourSeconds = TimeSpan.FromSeconds(4);

    [Fact]
    public void Deadline_counts_from_the_request_and_subtracts_the_clock_drift()
    {
        var clock = new LeaseClock();
        Assert.True(clock.Passed(HostTime.Zero));
        RenewRequest sent = clock.Send(new HostTime(1000));
        clock.Renewed(sent.Sequence, FourSeconds);
        Assert.Equal(new HostTime(1000) + TimeSpan.FromSeconds(3.996), clock.Deadline);
        Assert.False(clock.Passed(new HostTime(1000) + TimeSpan.FromSeconds(3.995)));
        Assert.True(clock.Passed(new HostTime(1000) + TimeSpan.FromSeconds(3.996)));
    }

    [Fact]
    public void Late_repeated_or_unknown_answers_never_shorten_the_deadline()
    {
        var clock = new LeaseClock();
        RenewRequest first = clock.Send(new HostTime(0));
        RenewRequest second = clock.Send(new HostTime(TimeSpan.TicksPerSecond));
        clock.Renewed(second.Sequence, FourSeconds);
        HostTime? deadline = clock.Deadline;
        clock.Renewed(first.Sequence, TimeSpan.FromHours(1));
        clock.Renewed(second.Sequence, TimeSpan.FromHours(1));
        clock.Renewed(99, TimeSpan.FromHours(1));
        Assert.Equal(deadline, clock.Deadline);
    }

    [Fact]
    public void Session_ends_for_the_drone_before_it_ends_for_the_queens()
    {
        for (int seed = 0; seed < 2000; seed++)
        {
            var random = new Random(seed);
            var clock = new LeaseClock();
            // Relative to the drone, the clock of the queens runs up to 0.1 % too fast. They set the time after the request was
            // sent.
            double rate = 1 + random.NextDouble() * 0.001;
            long now = 0;
            long queensEnd = 0;
            for (int i = 0; i < 20; i++)
            {
                RenewRequest sent = clock.Send(new HostTime(now));
                long stamped = now + random.Next(0, 30_000_000);
                queensEnd = Math.Max(queensEnd, stamped + (long)(FourSeconds.Ticks / rate));
                if (random.Next(3) != 0) clock.Renewed(sent.Sequence, FourSeconds);
                now += random.Next(5_000_000, 15_000_000);
                if (clock.Deadline is { } deadline) Assert.True(deadline.Ticks <= queensEnd + 1, $"seed {seed}");
            }
        }
    }
}
