using System.Globalization;
using System.Text.RegularExpressions;

namespace Hive.Compose;

/// <summary>Reads the switches, numbers, sizes and durations of a Compose file.</summary>
internal static partial class TypedValues
{
    private static readonly CultureInfo Culture = CultureInfo.InvariantCulture;

    public static bool IsOn(this Element? value) => value?.Text.ToLowerInvariant() switch
    {
        "true" or "yes" or "y" or "on" => true,
        null or "false" or "no" or "n" or "off" => false,
        _ => throw value.Mistake("must be true or false"),
    };

    public static bool IsOff(this Element? value) => value is not null && !value.IsOn();

    public static int? NumberIn(string text) => int.TryParse(text, NumberStyles.None, Culture, out int number) ? number : null;

    public static int AsCount(this Element value) => NumberIn(value.Text) ?? throw value.Mistake("must be a whole number");

    public static int AsPort(this Element value) => NumberIn(value.Text) is > 0 and <= ushort.MaxValue and int port
        ? port
        : throw value.Mistake($"\"{value.Text}\" is not a port from 1 to 65535");

    public static long AsMilliCpus(this Element value)
    {
        bool isNumber = decimal.TryParse(value.Text, NumberStyles.AllowDecimalPoint, Culture, out decimal cpus);
        if (!isNumber || cpus > int.MaxValue) throw value.Mistake("must be a number of CPUs, such as 0.5");
        return (long)Math.Ceiling(cpus * 1000);
    }

    /// <summary>All units are powers of 1024, so <c>256m</c> is 256 MiB.</summary>
    public static long AsBytes(this Element value)
    {
        Match size = Size().Match(value.Text.ToLowerInvariant());
        if (!size.Success) throw value.Mistake("must be a size, such as 256m or 1.5g");
        int power = size.Groups["unit"].Value is [var unit] ? "kmgtp".IndexOf(unit, StringComparison.Ordinal) + 1 : 0;
        return (long)(double.Parse(size.Groups["number"].Value, Culture) * Math.Pow(1024, power));
    }

    /// <summary>Rounds up to whole seconds.</summary>
    public static int AsSeconds(this Element value)
    {
        bool isValid = Duration.TryParse(value.Text, out Duration duration) && duration.Nanoseconds >= 0;
        return isValid ? (int)Math.Ceiling(duration.Nanoseconds / 1e9) : throw value.Mistake("must be a duration, such as 30s or 1m30s");
    }

    public static string OneOf(this Element value, params string[] allowed) =>
        allowed.Contains(value.Text) ? value.Text : throw value.Mistake($"Hive takes {string.Join(", ", allowed)}; not \"{value.Text}\"");

    [GeneratedRegex(@"^(?<number>[0-9]*\.?[0-9]+) ?((?<unit>[kmgtp])(i?b)?|b)?$")]
    private static partial Regex Size();
}
