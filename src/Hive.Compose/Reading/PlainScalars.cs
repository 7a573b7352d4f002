using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Hive.Objects.Yaml;

namespace Hive.Compose;

/// <summary>The text that Docker Compose makes of a value without quotes: <c>1.50</c> is <c>1.5</c>.</summary>
internal static class PlainScalars
{
    /// <summary>Go prints a fraction outside this range with an exponent.</summary>
    private const double SmallestPlain = 1e-4, LargestPlain = 1e6;

    private static readonly CultureInfo Culture = CultureInfo.InvariantCulture;

    public static string? TextOf(string written)
    {
        if (written is "True" or "TRUE") return "true";
        if (written is "False" or "FALSE") return "false";
        if (YamlScalars.Resolve(written) is not JsonNode value) return null;
        if (value.GetValueKind() != JsonValueKind.Number) return written;

        string number = value.ToJsonString();
        bool isHexadecimal = written.Contains('x', StringComparison.OrdinalIgnoreCase);
        bool isFraction = (isHexadecimal ? number : written + number).AsSpan().ContainsAny(".eE");
        return isFraction ? Format(double.Parse(number, Culture)) : number;
    }

    private static string Format(double number)
    {
        if (Math.Abs(number) is 0 or (>= SmallestPlain and < LargestPlain)) return number.ToString(Culture);
        string shortest = Enumerable.Range(0, 17)
            .Select(digits => number.ToString($"e{digits}", Culture))
            .First(text => double.Parse(text, Culture) == number);
        // .NET writes three digits of the exponent, and Go at least two.
        return shortest[^3] == '0' ? shortest.Remove(shortest.Length - 3, 1) : shortest;
    }
}
