using Hive.Api.Storage;
using Xunit;

namespace Hive.Api.Tests;

public sealed class RevisionCacheTests
{
    [Fact]
    public void Unused_entry_is_dropped_after_two_ages_and_a_used_one_stays()
    {
        var clock = new RungClock();
        var cache = new RevisionCache<int, string>(entries: 100, bytes: 100, clock);
        cache.Add(1, "used", 1);
        cache.Add(2, "superseded", 1);

        clock.Ring();
        Assert.Equal("used", cache.Find(1));
        clock.Ring();

        Assert.Equal(("used", null), (cache.Find(1), cache.Find(2)));
    }

    [Fact]
    public void Cache_that_was_empty_ages_its_next_entries_too()
    {
        var clock = new RungClock();
        var cache = new RevisionCache<int, string>(entries: 100, bytes: 100, clock);
        for (int revision = 1; revision <= 2; revision++)
        {
            cache.Add(revision, "value", 1);
            clock.Ring();
            clock.Ring();
            Assert.Equal((null, revision), (cache.Find(revision), clock.Timers));
        }
    }

    private sealed class RungClock : TimeProvider
    {
        public Action Ring { get; private set; } = () => { };

        public int Timers { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            (Ring, Timers) = (() => callback(state), Timers + 1);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
