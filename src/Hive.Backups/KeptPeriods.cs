using Hive.Objects;

namespace Hive.Backups;

/// <summary>
/// For how many days, weeks and months one backup stays. Only periods with a backup count, so neither a pause nor
/// the present time expires one. Pure.
/// </summary>
/// <param name="Clock">Gives the time zone of the periods.</param>
internal sealed record KeptPeriods(int Days, int Weeks, int Months, DailyTime Clock)
{
    public static KeptPeriods Of(ClusterSettings settings) => new(
        settings.Get(SettingTable.BackupsKeptDaily),
        settings.Get(SettingTable.BackupsKeptWeekly),
        settings.Get(SettingTable.BackupsKeptMonthly),
        settings.Get(SettingTable.BackupAt));

    /// <param name="backups">The oldest first.</param>
    public IEnumerable<BackupFacts> Choose(IReadOnlyList<BackupFacts> backups) =>
    [
        .. LastOfEach(backups, Days, date => date.DayNumber),
        // Day 0 was a Monday.
        .. LastOfEach(backups, Weeks, date => date.DayNumber / 7),
        .. LastOfEach(backups, Months, date => (date.Year * 12) + date.Month),
    ];

    private IEnumerable<BackupFacts> LastOfEach(IReadOnlyList<BackupFacts> backups, int count, Func<DateOnly, int> periodOf) =>
        backups.Reverse().DistinctBy(backup => periodOf(DateOnly.FromDateTime(Clock.ToLocal(backup.Time)))).Take(count);
}
