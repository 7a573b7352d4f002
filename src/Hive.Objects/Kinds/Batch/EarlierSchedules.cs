using Cronos;

namespace Hive.Objects;

/// <summary>
/// Reads schedules that Kubernetes refuses but earlier releases accepted, such as 7 for Sunday or
/// the hours <c>22-2</c>. Stored CronJobs with such a schedule keep their times.
/// </summary>
internal static class EarlierSchedules
{
    private const int DayOfMonth = 2;
    private const int DayOfWeek = 4;

    /// <summary>A function from a time to the next time of the schedule. Null if the text is not such a schedule.</summary>
    public static Func<DateTimeOffset, DateTimeOffset?>? Parse(string text, string? zoneName)
    {
        // Cronos knows only the machine's zones.
        if (!TimeZoneInfo.TryFindSystemTimeZoneById(zoneName ?? "UTC", out TimeZoneInfo? zone)) return null;
        string[] fields = [.. text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Select(field => field == "?" ? "*" : field)];
        // Cronos requires both kinds of days to match, where either is enough.
        bool either = fields.Length > DayOfWeek && fields[DayOfMonth][0] != '*' && fields[DayOfWeek][0] != '*';
        string[] texts = either ? [Without(fields, DayOfMonth), Without(fields, DayOfWeek)] : [string.Join(' ', fields)];
        CronExpression?[] expressions = [.. texts.Select(Read)];
        if (expressions.Any(expression => expression is null)) return null;
        return after => expressions.Min(expression => expression!.GetNextOccurrence(after, zone));
    }

    private static CronExpression? Read(string text) =>
        text.Length > 0 && CronExpression.TryParse(text, out CronExpression? expression) ? expression : null;

    private static string Without(string[] fields, int index) => string.Join(' ', fields.Select((field, i) => i == index ? "*" : field));
}
