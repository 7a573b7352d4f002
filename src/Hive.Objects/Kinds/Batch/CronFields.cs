using System.Globalization;
using Hive.Cel;

namespace Hive.Objects;

/// <summary>The five fields of a schedule as sets of bits, with the syntax and the meaning that they have in Kubernetes.</summary>
internal sealed record CronFields(ulong Minutes, ulong Hours, ulong Days, ulong Months, ulong Weekdays)
{
    /// <summary>Marks a field that has a star without a step above 1.</summary>
    private const ulong Star = 1UL << 63;

    private const int SearchYears = 5;

    private static readonly Bounds[] FieldBounds =
    [
        new(0, 59, []),
        new(0, 23, []),
        new(1, 31, []),
        new(1, 12, ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]),
        new(0, 6, ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]),
    ];

    /// <summary>Null with a problem if the text is neither five valid fields nor a short form such as <c>@daily</c>.</summary>
    public static CronFields? Parse(string text, out string? problem)
    {
        problem = null;
        string[]? fields = Expanded(text)?.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        if (fields?.Length != FieldBounds.Length)
        {
            problem = fields is null
                ? $"unrecognized descriptor: {text}"
                : $"expected exactly 5 fields, found {fields.Length}: [{string.Join(' ', fields)}]";
            return null;
        }
        var bits = new ulong[fields.Length];
        for (int i = 0; i < fields.Length; i++)
        {
            foreach (string range in fields[i].Split(',', StringSplitOptions.RemoveEmptyEntries))
            {
                problem = FieldBounds[i].Add(range, ref bits[i]);
                if (problem is not null) return null;
            }
        }
        return new CronFields(bits[0], bits[1], bits[2], bits[3], bits[4]);
    }

    /// <summary>
    /// The first later time at which the clocks of the zone match. A time that the start of summer
    /// time skips does not match, and a time that its end repeats matches twice.
    /// </summary>
    public DateTimeOffset? Next(DateTimeOffset after, ZoneOffset zone)
    {
        int lastYear = Math.Min(after.Year + SearchYears, DateTime.MaxValue.Year - 1);
        for (DateTimeOffset time = after.AddSeconds(-after.Second); time.Year <= lastYear;)
        {
            time = time.AddMinutes(1);
            DateTimeOffset local = time.ToOffset(zone(time));
            // The jump ends well before midnight, because the day may be shorter than 24 hours.
            if (!IsDay(local)) time = time.AddHours(Math.Max(20 - local.Hour, 0)).AddMinutes(59 - local.Minute);
            else if (!Has(Hours, local.Hour)) time = time.AddMinutes(59 - local.Minute);
            else if (Has(Minutes, local.Minute)) return time;
        }
        return null;
    }

    /// <summary>If both the day of the month and the day of the week are restricted, one of them is enough.</summary>
    private bool IsDay(DateTimeOffset local)
    {
        (bool day, bool weekday) = (Has(Days, local.Day), Has(Weekdays, (int)local.DayOfWeek));
        return Has(Months, local.Month) && (((Days | Weekdays) & Star) != 0 ? day && weekday : day || weekday);
    }

    private static bool Has(ulong bits, int value) => (bits & (1UL << value)) != 0;

    private static string? Expanded(string text) => text switch
    {
        "@yearly" or "@annually" => "0 0 1 1 *",
        "@monthly" => "0 0 1 * *",
        "@weekly" => "0 0 * * 0",
        "@daily" or "@midnight" => "0 0 * * *",
        "@hourly" => "0 * * * *",
        _ => text.StartsWith('@') ? null : text,
    };

    private sealed record Bounds(int Least, int Most, string[] Names)
    {
        /// <summary>Adds <c>*</c>, <c>5</c> or <c>1-5</c>, each with an optional step. Returns the problem, or null.</summary>
        public string? Add(string range, ref ulong bits)
        {
            string[] parts = range.Split('/'), ends = parts[0].Split('-');
            bool all = ends[0] is "*" or "?";
            if (parts.Length > 2) return $"too many slashes: {range}";
            if (ends.Length > 2 && !all) return $"too many hyphens: {range}";
            long? first = all ? Least : Value(ends[0]);
            long? last = all || (ends.Length == 1 && parts.Length == 2) ? Most : Value(ends[^1]);
            long? step = parts.Length == 2 ? Number(parts[1]) : 1;
            if (first is null || last is null || step is null) return $"failed to parse int from {range}";
            if (first < Least) return $"beginning of range ({first}) below minimum ({Least}): {range}";
            if (last > Most) return $"end of range ({last}) above maximum ({Most}): {range}";
            if (first > last) return $"beginning of range ({first}) beyond end of range ({last}): {range}";
            if (step <= 0) return $"step of range should be a positive number: {range}";
            for (long value = first.Value; value <= last; value += Math.Min(step.Value, Most + 1)) bits |= 1UL << (int)value;
            if (all && step == 1) bits |= Star;
            return null;
        }

        private long? Value(string text) => Array.IndexOf(Names, text.ToLowerInvariant()) is >= 0 and var at ? Least + at : Number(text);

        private static long? Number(string text) =>
            long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long number) ? number : null;
    }
}
