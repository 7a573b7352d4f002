using System.Collections.Immutable;
using Hive.Queen.Core;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class SessionTableTests
{
    private const int All = 100;
    private readonly SessionTable _table = new();

    public SessionTableTests() => _table.Follow(Stored(All), TimeSpan.Zero);

    [Theory]
    [InlineData(1, 4)]
    [InlineData(19, 4)]
    [InlineData(20, 50)]
    [InlineData(All, 50)]
    public void Silent_sessions_get_more_time_only_if_they_are_many(int silent, int end)
    {
        Renew(All, 0);

        Assert.Equal(end, FirstExpiry(_ => All - silent));
    }

    [Fact]
    public void Sessions_from_before_a_power_cut_end_in_their_own_time() => Assert.Equal(4, FirstExpiry(_ => 0));

    [Fact]
    public void Dead_session_ends_soon_after_the_last_late_one_has_returned()
    {
        Renew(All, 0);

        Assert.Equal(29 + 4, FirstExpiry(second => Math.Min(70 + second, All - 1)));
    }

    [Fact]
    public void Session_that_is_never_renewed_ends_after_the_time_for_its_opening()
    {
        _table.Follow(Stored(All + 1), TimeSpan.Zero);

        Assert.Equal(30 + 4, FirstExpiry(_ => All));
    }

    [Fact]
    public void Repeated_interruptions_extend_a_silent_session_once()
    {
        _table.Extend(TimeSpan.FromSeconds(2));
        _table.Extend(TimeSpan.FromSeconds(3));

        Assert.Equal(2 + 4, FirstExpiry(_ => 0));
    }

    private static ImmutableSortedDictionary<LeaseId, long> Stored(int count) =>
        Enumerable.Range(1, count).ToImmutableSortedDictionary(number => new LeaseId(number), _ => 4L);

    /// <param name="calling">The number of sessions that are renewed in a given second.</param>
    private int? FirstExpiry(Func<int, int> calling)
    {
        for (int second = 1; second < 100; second++)
        {
            Renew(calling(second), second);
            if (_table.Expire(TimeSpan.FromSeconds(second)).Count > 0) return second;
        }
        return null;
    }

    private void Renew(int count, int second)
    {
        for (int number = 1; number <= count; number++) Assert.True(_table.TryRenew(new LeaseId(number), TimeSpan.FromSeconds(second)));
    }
}
