using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Hive.Cel;

namespace Hive.Objects;

/// <summary>The values of <c>format</c> that Kubernetes checks for strings. Any text has any other format.</summary>
internal static class StringFormats
{
    private const string Hex = "[[:xdigit:]]";
    private const string HostCharacter = @"[0-9\pS\pL]";
    private const string Atom = @"[^\x00- \x7F()<>\[\]:;@\\,"".]+";
    private const string Mailbox = $@"({Atom}(\.{Atom})*|""([^""\\]|\\.)+"")@({Atom}(\.{Atom})*|\[[^\[\]\\ ]+\])";
    private const string Shade = @"\s*(0|[1-9]\d?|1\d\d|2[0-4]\d|25[0-5])\s*";

    private static readonly LinearPattern Hostname = Whole(
        $@"{HostCharacter}(-?{HostCharacter}{{0,62}})|({HostCharacter}(({HostCharacter}|-){{0,61}}{HostCharacter})?\.)+\pL{{2,63}}");

    private static readonly LinearPattern Email = Whole($@"\s*({Mailbox}|(({Atom}|\.|""([^""\\]|\\.)*"")\s*)*<{Mailbox}>)\s*(\(.*\)\s*)?");
    private static readonly LinearPattern Uuid = Whole($"{Hex}{{8}}(-?{Hex}{{4}}){{3}}-?{Hex}{{12}}");
    private static readonly LinearPattern Base64 = Whole("([[:alnum:]+/]{4})*[[:alnum:]+/]{2}(==|[[:alnum:]+/][[:alnum:]+/=])");
    private static readonly LinearPattern Clock = Whole(@"([01]\d|2[0-3]):[0-5]\d:[0-5]\d(.\d+)?([zZ]|[+-]\d\d:\d\d)");
    private static readonly LinearPattern SocialSecurityNumber = Whole(@"\d{3}[- ]\d\d[- ]\d{4}");
    private static readonly LinearPattern HexColor = Whole($"#?({Hex}{{3}}){{1,2}}");
    private static readonly LinearPattern RgbColor = Whole($@"rgb\({Shade},{Shade},{Shade}\)");
    private static readonly LinearPattern Card = Whole(
        @"4\d{12}(\d{3})?|5[1-5]\d{14}|6(011|5\d\d)\d{12}|3[47]\d{13}|3(0[0-5]|[68]\d)\d{11}|(2131|1800|35\d{3})\d{11}");

    /// <summary>The first name is the usual one. The last one is a prefix, so that <c>3 days</c> can be read.</summary>
    private static readonly (string[] Names, long Nanoseconds)[] Units =
    [
        (["ns", "nano"], 1), (["us", "µs", "micro"], 1_000), (["ms", "milli"], 1_000_000), (["s", "sec"], 1_000_000_000),
        (["m", "min"], 60_000_000_000), (["h", "hr", "hour"], 3_600_000_000_000), (["d", "day"], 86_400_000_000_000),
        (["w", "wk", "week"], 604_800_000_000_000),
    ];

    public static bool Matches(string format, string text) => Check(format, text) ?? true;

    /// <summary>The formats of strings in a schema that nothing checks.</summary>
    public static IEnumerable<string> UnknownIn(JsonNode? node)
    {
        if (node is not JsonObject schema) return [];
        IEnumerable<JsonNode?> inner =
            [schema["items"], schema["additionalProperties"], .. (schema["properties"] as JsonObject ?? []).Select(field => field.Value)];
        var found = inner.SelectMany(UnknownIn);
        return $"{schema["type"]}" == "string" && $"{schema["format"]}" is { Length: > 0 } format && Check(format, "") is null
            ? found.Prepend(format)
            : found;
    }

    private static bool? Check(string format, string text) => format.Replace("-", "", StringComparison.Ordinal) switch
    {
        "bsonobjectid" => text.Length == 24 && text.All(char.IsAsciiHexDigit),
        "uri" => RequestUri.Read(text) is not null,
        "email" => Email.IsMatch(text),
        "hostname" => Encoding.UTF8.GetByteCount(text) <= 255 && Hostname.IsMatch(text)
            && text.Split('.').All(label => Encoding.UTF8.GetByteCount(label) <= 63),
        "ipv4" => IsIPv4(text) || (text.Contains('.') && IsIPv6(text)),
        "ipv6" => IsIPv6(text),
        "cidr" => text.Split('/') is [var address, var length] && Number(length) <= (IsIPv4(address) ? 32 : IsIPv6(address) ? 128 : -1),
        "mac" => IsHardwareAddress(text.Split(':'), 2) || IsHardwareAddress(text.Split('-'), 2) || IsHardwareAddress(text.Split('.'), 4),
        "uuid" => Uuid.IsMatch(text),
        "uuid3" => Uuid.IsMatch(text) && Compact(text)[12] == '3',
        "uuid4" or "uuid5" => Uuid.IsMatch(text) && Compact(text)[12] == format[^1] && "89abAB".Contains(Compact(text)[16]),
        "isbn" => IsIsbn10(Compact(text)) || IsIsbn13(Compact(text)),
        "isbn10" => IsIsbn10(Compact(text)),
        "isbn13" => IsIsbn13(Compact(text)),
        "creditcard" => IsCard(string.Concat(text.Where(char.IsAsciiDigit))),
        "ssn" => SocialSecurityNumber.IsMatch(text),
        "hexcolor" => HexColor.IsMatch(text),
        "rgbcolor" => RgbColor.IsMatch(text),
        "byte" => Base64.IsMatch(text),
        "date" => DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out _),
        "datetime" => text.Split('T', 't') is [var day, var time, ..] && Matches("date", day) && Clock.IsMatch(time),
        "duration" => ReadDuration(text) is not null,
        "password" => true,
        _ => null,
    };

    /// <summary>Reads <c>1h30m</c>, and also <c>1d</c> and <c>3 weeks</c>. Null if the text has no number with a unit.</summary>
    public static CelDuration? ReadDuration(string text)
    {
        if (CelTime.ReadDuration(text) is { } exact) return exact;
        Int128? total = null;
        for (ReadOnlySpan<char> rest = text; rest.IndexOfAnyInRange('0', '9') is >= 0 and var start;)
        {
            rest = rest[start..];
            int digits = rest.IndexOfAnyExceptInRange('0', '9');
            if (digits < 0) break;
            if (!long.TryParse(rest[..digits], NumberStyles.None, CultureInfo.InvariantCulture, out long amount)) return null;
            rest = rest[digits..].TrimStart();
            int letters = 0;
            while (letters < rest.Length && (char.IsAsciiLetter(rest[letters]) || rest[letters] == 'µ')) letters++;
            string unit = rest[..letters].ToString().ToLowerInvariant();
            long size = Array.Find(Units, known => known.Names.Contains(unit) || unit.StartsWith(known.Names[^1], StringComparison.Ordinal))
                .Nanoseconds;
            if (size > 0) total = Int128.Min((total ?? 0) + ((Int128)amount * size), long.MaxValue);
        }
        return total is { } nanoseconds ? new CelDuration((long)nanoseconds) : null;
    }

    private static LinearPattern Whole(string pattern) =>
        LinearPattern.TryRead($"^(?:{pattern})$") ?? throw Invariant.Fail("the pattern of a format is valid");

    private static int? Number(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : null;

    private static bool IsIPv4(string text) => text.Split('.') is { Length: 4 } parts && parts.All(part => Number(part) <= 255);

    private static bool IsIPv6(string text) => !text.Contains('%') && !text.Contains('[')
        && IPAddress.TryParse(text, out IPAddress? address) && address.AddressFamily == AddressFamily.InterNetworkV6;

    private static bool IsHardwareAddress(string[] groups, int width) =>
        groups.Length * width / 2 is 6 or 8 or 20 && groups.All(group => group.Length == width && group.All(char.IsAsciiHexDigit));

    private static string Compact(string text) => string.Concat(text.Where(unit => unit != '-' && !char.IsWhiteSpace(unit)));

    private static bool IsIsbn10(string text) => text.Length == 10 && text[..9].All(char.IsAsciiDigit)
        && text[9] is 'X' or (>= '0' and <= '9') && text.Select((unit, i) => (i + 1) * (unit == 'X' ? 10 : unit - '0')).Sum() % 11 == 0;

    private static bool IsIsbn13(string text) =>
        text.Length == 13 && text.All(char.IsAsciiDigit) && text.Select((unit, i) => (1 + (i % 2 * 2)) * (unit - '0')).Sum() % 10 == 0;

    /// <summary>Luhn's check doubles every second digit from the right, and adds the digits of the results.</summary>
    private static bool IsCard(string digits) => Card.IsMatch(digits)
        && digits.Reverse().Select((unit, i) => (unit - '0') << (i % 2)).Sum(value => (value / 10) + (value % 10)) % 10 == 0;
}
