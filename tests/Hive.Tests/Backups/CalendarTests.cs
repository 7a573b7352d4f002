using System.Globalization;
using Hive.Backups;
using Hive.Objects;
using Xunit;

namespace Hive.Tests.Backups;

/// <summary>The time of day of backups, and their retention by days, weeks and months.</summary>
public sealed class CalendarTests
{
    [Theory]
    [InlineData("03:30", 24, "2026-01-01 15:00", "02 03:30, 03 03:30, 04 03:30")]
    [InlineData("3:30", 6, "2026-01-01 15:00", "01 15:30, 01 21:30, 02 03:30")]
    [InlineData("03:30", 168, "2026-01-01 15:00", "08 03:30, 15 03:30, 22 03:30")]
    [InlineData("02:30 Europe/Berlin", 24, "2026-03-27 15:00", "28 01:30, 29 01:00, 30 00:30")]
    [InlineData("02:30 Europe/Berlin", 24, "2026-10-23 15:00", "24 00:30, 25 00:30, 26 01:30")]
    public void Backups_begin_at_their_time_also_when_summer_time_changes(string at, int hours, string start, string expected)
    {
        Assert.True(DailyTime.TryRead(at, out DailyTime? time));
        DateTime last = DateTime.Parse(start, CultureInfo.InvariantCulture);
        List<string> begun = [];
        for (DateTime now = last; begun.Count < 3; now = now.AddMinutes(10))
        {
            if (!BackupSchedule.IsDue(new(last, last.Ticks), new(now, now.Ticks), TimeSpan.FromHours(hours), time)) continue;
            begun.Add(now.ToString("dd HH:mm", CultureInfo.InvariantCulture));
            last = now;
        }

        Assert.Equal(expected, string.Join(", ", begun));
    }

    [Fact]
    public void Clock_that_was_set_back_does_not_stop_backups()
    {
        Assert.True(DailyTime.TryRead("03:30", out DailyTime? time));
        var last = new BackupTime(DateTime.UnixEpoch.AddYears(50), 0);

        Assert.True(BackupSchedule.IsDue(last, new(DateTime.UnixEpoch, TimeSpan.FromHours(26).Ticks), TimeSpan.FromDays(1), time));
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(24, true)]
    public void Restored_cluster_waits_a_whole_interval_in_spite_of_a_time_of_day(int hours, bool isDue)
    {
        Assert.True(DailyTime.TryRead("03:30", out DailyTime? time));
        var restored = new BackupStatus("/r", Written: new BackupTime(DateTime.UnixEpoch, 0));
        var now = new BackupTime(DateTime.UnixEpoch.AddHours(hours), TimeSpan.FromHours(hours).Ticks);

        Assert.Equal(isDue, restored.IsDue(credentials: 0, request: 0, TimeSpan.FromDays(1), now, time));
    }

    [Theory]
    [InlineData("24:00")]
    [InlineData("3")]
    [InlineData("03:30 Mars/Base")]
    public void Wrong_time_is_refused(string text) => Assert.NotNull(SettingTable.BackupAt.Check(text));

    [Fact]
    public void Hourly_backups_leave_the_last_complete_one_of_each_period()
    {
        var periods = new KeptPeriods(Days: 3, Weeks: 3, Months: 3, DailyTime.None);
        List<BackupFacts> left = [];
        for (var now = new DateTime(2026, 1, 1); now <= new DateTime(2026, 4, 15, 12, 0, 0); now = now.AddHours(1))
        {
            left.Add(
                new BackupFacts(now.ToString("MM-dd HH", CultureInfo.InvariantCulture), IsComplete: now.Hour != 23, []) { Time = now });
            string[] expired = BackupExpiry.Expired(left, count: 2, isDamaged: false, periods);
            left.RemoveAll(backup => expired.Contains(backup.Id));
        }

        string[] expected = ["02-28 22", "03-31 22", "04-05 22", "04-12 22", "04-13 22", "04-14 22", "04-15 11", "04-15 12"];
        Assert.Equal(expected, left.Select(backup => backup.Id));
    }
}
