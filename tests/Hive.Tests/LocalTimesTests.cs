using System.Globalization;
using Hive.Configuration;
using Hive.Terminal;
using Xunit;

namespace Hive.Tests;

public sealed class LocalTimesTests
{
    /// <summary>A Tuesday at 04:30, two hours east of UTC.</summary>
    private static readonly LocalTimes Times = new(At("2026-12-08T04:30:00+02:00"),
        TimeZoneInfo.CreateCustomTimeZone("east", TimeSpan.FromHours(2), "east", "east"));

    [Theory]
    [InlineData("03:00", "2026-12-08T03:00:00")]
    [InlineData("3:00:15", "2026-12-08T03:00:15")]
    [InlineData("23:00", "2026-12-07T23:00:00")]
    [InlineData("10pm", "2026-12-07T22:00:00")]
    [InlineData("3:15 AM", "2026-12-08T03:15:00")]
    [InlineData("yesterday", "2026-12-07T00:00:00")]
    [InlineData("Yesterday at 02:00", "2026-12-07T02:00:00")]
    [InlineData("today 01:00", "2026-12-08T01:00:00")]
    [InlineData("friday 17:00", "2026-12-04T17:00:00")]
    [InlineData("tuesday 17:00", "2026-12-01T17:00:00")]
    [InlineData("2026-12-01 09:30", "2026-12-01T09:30:00")]
    [InlineData("2026-12-01T09:30:05", "2026-12-01T09:30:05")]
    [InlineData("2 hours ago", "2026-12-08T02:30:00")]
    [InlineData("1w", "2026-12-01T04:30:00")]
    public void A_time_without_a_zone_is_the_last_local_one(string text, string expected) =>
        Assert.Equal(At(expected + "+02:00"), Times.Read(text));

    [Theory]
    [InlineData("25:00")]
    [InlineData("tomorrow")]
    [InlineData("2026-13-01")]
    [InlineData("0001-01-01")]
    [InlineData("yesterday evening")]
    [InlineData("2 months ago")]
    [InlineData("")]
    public void Other_texts_are_no_times(string text) => Assert.Null(Times.Read(text));

    [Theory]
    [InlineData("2026-12-08T00:10:05+02:00", "00:10:05")]
    [InlineData("2026-12-07T03:10:05+02:00", "yesterday 03:10:05")]
    [InlineData("2026-11-30T21:10:05Z", "2026-11-30 23:10:05")]
    public void A_printed_time_is_read_as_the_same_time(string time, string printed) =>
        Assert.Equal((printed, At(time)), (Times.Show(At(time), seconds: true), Times.Read(printed)));

    [Fact]
    public void A_time_in_the_future_is_refused() => Assert.Contains("is in the future",
        Assert.Throws<UsageException>(() => MomentText.Parse("2999-01-01T00:00:00Z")).Message, StringComparison.Ordinal);

    private static DateTimeOffset At(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);
}
