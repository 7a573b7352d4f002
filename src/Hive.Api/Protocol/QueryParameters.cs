using System.Globalization;
using Hive.Objects;
using Microsoft.AspNetCore.Http;

namespace Hive.Api.Protocol;

/// <summary>
/// The query of a request, interpreted as in Kubernetes. Unknown parameters are ignored, as clients
/// expect.
/// </summary>
public sealed class QueryParameters(IQueryCollection query)
{
    public string Text(string name) => query.TryGetValue(name, out var values) && values.Count > 0 ? values[0] ?? "" : "";

    public bool Has(string name) => query.ContainsKey(name);

    public IEnumerable<string> All(string name) =>
        query.TryGetValue(name, out var values) ? values.Where(value => value is not null).Select(value => value!) : [];

    public bool Flag(string name) => QueryFlag.IsSet(query[name]);

    /// <summary>Null if absent or empty.</summary>
    public Outcome<long?> Number(string name)
    {
        string text = Text(name);
        if (text.Length == 0) return new Outcome<long?>((long?)null);
        return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value)
            ? new Outcome<long?>(value)
            : StatusErrors.BadRequest($"strconv.ParseInt: parsing \"{text}\": invalid syntax");
    }

    /// <summary>A revision. Empty means absent.</summary>
    public Outcome<ulong?> ResourceVersion()
    {
        string text = Text("resourceVersion");
        if (text.Length == 0) return new Outcome<ulong?>((ulong?)null);
        return ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong value) && value <= long.MaxValue
            ? new Outcome<ulong?>(value)
            : StatusErrors.BadRequest($"resourceVersion: Invalid value: \"{text}\": strconv.ParseUint: parsing \"{text}\": invalid syntax");
    }

    /// <summary>
    /// A duration in Go's format ("2s", "1m30s", "500ms") or in seconds. Null if absent or zero.
    /// </summary>
    public Outcome<TimeSpan?> Duration(string name)
    {
        string text = Text(name);
        if (text.Length == 0) return new Outcome<TimeSpan?>((TimeSpan?)null);
        return TryParseDuration(text, out TimeSpan span)
            ? new Outcome<TimeSpan?>(span > TimeSpan.Zero ? span : null)
            : StatusErrors.BadDuration;
    }

    private static bool TryParseDuration(string text, out TimeSpan span)
    {
        span = TimeSpan.Zero;
        if (long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long bare) && bare < 1_000_000_000)
        {
            span = TimeSpan.FromSeconds(bare);
            return true;
        }
        double seconds = 0;
        int at = 0;
        while (at < text.Length)
        {
            int digits = at;
            while (at < text.Length && (char.IsAsciiDigit(text[at]) || text[at] == '.')) at++;
            if (!double.TryParse(text.AsSpan(digits, at - digits), NumberStyles.AllowDecimalPoint,
                CultureInfo.InvariantCulture, out double amount))
            {
                return false;
            }
            int unit = at;
            while (at < text.Length && !char.IsAsciiDigit(text[at]) && text[at] != '.') at++;
            double factor = text[unit..at] switch
            {
                "h" => 3600,
                "m" => 60,
                "s" => 1,
                "ms" => 1e-3,
                "us" or "µs" => 1e-6,
                "ns" => 1e-9,
                _ => -1,
            };
            if (factor < 0) return false;
            seconds += amount * factor;
        }
        if (seconds > 1_000_000_000) return false;
        span = TimeSpan.FromSeconds(seconds);
        return true;
    }
}
