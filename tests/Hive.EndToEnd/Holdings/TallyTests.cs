using Xunit;

namespace Hive.EndToEnd.Holdings;

public sealed class TallyTests
{
    [Theory]
    [InlineData(new long[] { 10, 50, 100, 60, 100, 60, 110, 60 }, 0, false)]
    [InlineData(new long[] { 10, 50, 100, 60, 100, 60, 111, 60 }, 0, true)]
    [InlineData(new long[] { 900, 50, 100, 60, 100, 60, 60, 200 }, 0, true)]
    [InlineData(new long[] { 0, 0, 0, 1, 0, 0, 3, 0 }, 2, false)]
    public void Peak_of_the_last_quarter_may_pass_that_of_the_second_by_a_tenth(long[] values, long noise, bool hasGrown)
    {
        Amount[][] counts = [.. values.Select(value => new[] { new Amount("files", value, noise) })];

        Assert.Equal(hasGrown, Tally.FindGrowth(counts).Any());
    }
}
