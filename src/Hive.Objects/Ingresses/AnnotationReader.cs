using System.Collections.Immutable;
using System.Globalization;
using System.Net;

namespace Hive.Objects;

/// <summary>Reads values of ingress-nginx's annotations, and remembers which were read and which were invalid.</summary>
internal sealed class AnnotationReader(StringMap annotations)
{
    public const string Prefix = "nginx.ingress.kubernetes.io/";
    private const int LongestSeconds = 7 * 24 * 3600;
    private readonly SortedSet<string> _read = new(StringComparer.Ordinal);

    public List<string> Refusals { get; } = [];

    public List<string> Ignored { get; } = [];

    public IEnumerable<KeyValuePair<string, string>> Unread => annotations.Where(pair => !_read.Contains(pair.Key));

    /// <param name="name">Without a slash, it gets the prefix of ingress-nginx.</param>
    public string? Text(string name)
    {
        _read.Add(KeyOf(name));
        return annotations.Get(KeyOf(name))?.Trim();
    }

    public void Refuse(string name, string problem) => Refusals.Add($"{KeyOf(name)} {problem}");

    public bool? Flag(string name) => Optional<bool>(name, "true or false", text => text switch
    {
        "1" or "t" or "T" or "true" or "True" or "TRUE" => true,
        "0" or "f" or "F" or "false" or "False" or "FALSE" => false,
        _ => null,
    });

    public int? Number(string name, int least, int most) => Optional<int>(name, $"a number from {least} to {most}", text =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= least && number <= most
            ? number : null);

    public TimeSpan? Seconds(string name) => Optional<TimeSpan>(name, "a number of seconds without a unit", text =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long seconds) && seconds > 0
            ? TimeSpan.FromSeconds(Math.Min(seconds, LongestSeconds)) : null);

    public long? Size(string name) => Optional<long>(name, "a size such as 512k, 8m or 1g", text =>
    {
        int shift = char.ToLowerInvariant(text[^1]) switch { 'k' => 10, 'm' => 20, 'g' => 30, _ => 0 };
        return long.TryParse(shift == 0 ? text : text[..^1], NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            && number <= long.MaxValue >> shift ? number << shift : null;
    });

    /// <summary>Returns null if the text is missing or invalid.</summary>
    public string? Checked(string name, string expected, Func<string, bool> isValid) =>
        Optional<bool>(name, expected, text => isValid(text) ? true : null) is null ? null : Text(name);

    public RequestTemplate? Template(string name) => Text(name) is { Length: > 0 } text ? Template(name, text) : null;

    public RequestTemplate? Template(string name, string text)
    {
        var template = RequestTemplate.TryRead(text);
        if (template is null) Refuse(name, "has a variable that Hive does not know, or a character that must be percent-encoded");
        return template;
    }

    /// <summary>Addresses and ranges, separated by commas.</summary>
    public ImmutableArray<IPNetwork> Ranges(string name)
    {
        if (Text(name) is not { } text) return [];
        IPNetwork?[] ranges = [.. text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            .Select(AddressText.AddressOrRange)];
        if (ranges.Length == 0 || ranges.Contains(null)) Refuse(name, "must be a list of addresses and ranges, such as 10.0.0.0/8,fd00::1");
        return [.. ranges.OfType<IPNetwork>()];
    }

    private static string KeyOf(string name) => name.Contains('/', StringComparison.Ordinal) ? name : Prefix + name;

    /// <summary>As in nginx, an invalid value leaves the default in force.</summary>
    private T? Optional<T>(string name, string expected, Func<string, T?> read) where T : struct
    {
        if (Text(name) is not { Length: > 0 } text) return null;
        T? value = read(text);
        if (value is null) Ignored.Add($"{KeyOf(name)} (must be {expected})");
        return value;
    }
}
