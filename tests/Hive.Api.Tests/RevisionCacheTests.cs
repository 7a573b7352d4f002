using Hive.Api.Storage;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Hive.Api.Tests;

public sealed class RevisionCacheTests
{
    private static readonly TimeSpan Age = TimeSpan.FromSeconds(30);

    [Fact]
    public void Unused_entry_is_dropped_after_two_ages_and_a_used_one_stays()
    {
        var clock = new FakeTimeProvider();
        var cache = new RevisionCache<int, string>(entries: 100, bytes: 100, clock);
        cache.Add(1, "used", 1);
        cache.Add(2, "superseded", 1);

        clock.Advance(Age);
        Assert.Equal("used", cache.Find(1));
        clock.Advance(Age);

        Assert.Equal(("used", null), (cache.Find(1), cache.Find(2)));
    }

    [Fact]
    public void Cache_that_was_empty_ages_its_next_entries_too()
    {
        var clock = new CountingClock();
        var cache = new RevisionCache<int, string>(entries: 100, bytes: 100, clock);
        for (int revision = 1; revision <= 2; revision++)
        {
            cache.Add(revision, "value", 1);
            clock.Advance(Age);
            clock.Advance(Age);
            Assert.Equal((null, revision), (cache.Find(revision), clock.Timers));
        }
    }

    private sealed class CountingClock : FakeTimeProvider
    {
        public int Timers { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Timers++;
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
