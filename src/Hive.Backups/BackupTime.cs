using System.Globalization;
using Hive.Queen;

namespace Hive.Backups;

/// <summary>
/// A moment by two clocks. Log time never jumps, but stands still while the cluster is off. The machine's
/// clock goes on then, but may be wrong. So a wrong clock causes an early backup, and never a late one.
/// </summary>
/// <param name="Log">The ticks of a <see cref="LogTime"/>.</param>
internal sealed record BackupTime(DateTime Wall, long Log)
{
    /// <summary>The queens' clocks and their estimates of the log time differ a little.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromMinutes(1);

    /// <summary>Does not take the log's wall time, because that stays ahead after a clock has been ahead.</summary>
    public static BackupTime Of(IQueen queen) => new(TimeProvider.System.GetUtcNow().UtcDateTime, queen.Now.Log.Ticks);

    /// <summary>Null if this moment lies in the future by both clocks.</summary>
    public TimeSpan? AgeAt(BackupTime now)
    {
        var age = TimeSpan.FromTicks(Math.Max(now.Wall.Ticks - Wall.Ticks, now.Log - Log));
        return age < -Skew ? null : age < TimeSpan.Zero ? TimeSpan.Zero : age;
    }

    public bool IsWithin(TimeSpan span, BackupTime now) => AgeAt(now) < span;

    public static string Text(DateTime wall) => wall.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
}
