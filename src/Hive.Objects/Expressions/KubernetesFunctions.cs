using System.Globalization;
using Hive.Cel;
using Hive.Cel.Functions;

namespace Hive.Objects;

/// <summary>Functions on quantities, names and versions for expressions about objects.</summary>
internal static class KubernetesFunctions
{
    /// <summary>The environment of every expression about objects, without variables.</summary>
    public static CelEnvironment Environment { get; } = new([],
    [
        .. QuantityFunctions.All, .. FormatFunctions.All, .. AuthorizerFunctions.All, .. SemverFunctions.All,
    ]);
}

/// <summary>Functions on quantities.</summary>
internal static class QuantityFunctions
{
    private sealed record Amount(Quantity Value) : CelOpaque(CelType.Opaque("kubernetes.Quantity"))
    {
        public override string ToString() => Value.ToString();
    }

    public static IEnumerable<Overload> All =>
    [
        Overload.Of("quantity(string): kubernetes.Quantity", a => Quantity.TryParse((string)a[0]!, out var value) ? new Amount(value)
            : new CelError("quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'")),
        Overload.Of("isQuantity(string): bool", a => Quantity.TryParse((string)a[0]!, out _)),
        Overload.Of("sign(kubernetes.Quantity): int", a => (long)ValueOf(a).Sign),
        Overload.Of("kubernetes.Quantity.sign(): int", a => (long)ValueOf(a).Sign).AsExtension(),
        Overload.Of("kubernetes.Quantity.isInteger(): bool", a => IsWhole(ValueOf(a))),
        Overload.Of("kubernetes.Quantity.asInteger(): int",
            a => IsWhole(ValueOf(a)) ? ValueOf(a).Value : new CelError("cannot convert value to integer")),
        Overload.Of("kubernetes.Quantity.asApproximateFloat(): double", a => ValueOf(a).Approximate),
        Overload.Of("kubernetes.Quantity.add(kubernetes.Quantity): kubernetes.Quantity", a => new Amount(ValueOf(a) + ValueOf(a, 1))),
        Overload.Of("kubernetes.Quantity.add(int): kubernetes.Quantity", a => new Amount(ValueOf(a) + Quantity.FromValue((long)a[1]!))),
        Overload.Of("kubernetes.Quantity.sub(kubernetes.Quantity): kubernetes.Quantity", a => new Amount(ValueOf(a) - ValueOf(a, 1))),
        Overload.Of("kubernetes.Quantity.sub(int): kubernetes.Quantity", a => new Amount(ValueOf(a) - Quantity.FromValue((long)a[1]!))),
        Overload.Of("kubernetes.Quantity.isLessThan(kubernetes.Quantity): bool", a => ValueOf(a) < ValueOf(a, 1)),
        Overload.Of("kubernetes.Quantity.isGreaterThan(kubernetes.Quantity): bool", a => ValueOf(a) > ValueOf(a, 1)),
        Overload.Of("kubernetes.Quantity.compareTo(kubernetes.Quantity): int", a => (long)ValueOf(a).CompareTo(ValueOf(a, 1))),
    ];

    private static Quantity ValueOf(object?[] arguments, int index = 0) => ((Amount)arguments[index]!).Value;

    private static bool IsWhole(Quantity value) => Quantity.FromValue(value.Value) == value;
}

/// <summary>
/// Functions that check the syntax of names, as in <c>format.dns1123Label().validate(name)</c>. The
/// result is a list of errors, or no value if the name is valid.
/// </summary>
internal static class FormatFunctions
{
    private sealed record Format(string Name, Func<string, string?> Problem) : CelOpaque(CelType.Opaque("kubernetes.NamedFormat"));

    private static readonly Format[] Formats =
    [
        new("dns1123Label", Names.Label),
        new("dns1123Subdomain", Names.Subdomain),
        new("dns1035Label", Names.Rfc1035Label),
        new("qualifiedName", Names.QualifiedName),
        new("dns1123LabelPrefix", text => Names.Label(WithoutDash(text))),
        new("dns1123SubdomainPrefix", text => Names.Subdomain(WithoutDash(text))),
        new("dns1035LabelPrefix", text => Names.Rfc1035Label(WithoutDash(text))),
        new("labelValue", Names.LabelValue),
        Checked("uri", "invalid URI"),
        Checked("uuid", "does not match the UUID format"),
        Checked("byte", "invalid base64"),
        Checked("date", "invalid date"),
        Checked("datetime", "invalid datetime"),
    ];

    public static IEnumerable<Overload> All =>
    [
        .. Formats.Select(format => Overload.Of($"format.{format.Name}(): kubernetes.NamedFormat", _ => format)),
        Overload.Of("format.named(string): optional<kubernetes.NamedFormat>",
            a => Formats.FirstOrDefault(format => format.Name == (string)a[0]!) is { } format ? CelOptional.Of(format) : CelOptional.None),
        Overload.Of("kubernetes.NamedFormat.validate(string): optional<list<string>>",
            a => ((Format)a[0]!).Problem((string)a[1]!) is { } problem ? CelOptional.Of(new List<object?> { problem }) : CelOptional.None),
    ];

    private static Format Checked(string name, string problem) => new(name, text => StringFormats.Matches(name, text) ? null : problem);

    /// <summary>
    /// A generated name adds characters after the prefix, so the prefix may end with a dash.
    /// </summary>
    private static string WithoutDash(string prefix) => prefix.EndsWith('-') ? prefix[..^1] + "a" : prefix;
}

/// <summary>Functions on semantic versions such as <c>1.2.3-rc.1</c>.</summary>
internal static class SemverFunctions
{
    private sealed record Semver(long Major, long Minor, long Patch, string Suffix)
        : CelOpaque(CelType.Opaque("kubernetes.Semver")), IComparable<Semver>
    {
        public int CompareTo(Semver? other)
        {
            var order = (Major, Minor, Patch).CompareTo((other!.Major, other.Minor, other.Patch));
            if (order != 0 || Suffix == other.Suffix) return order;
            if (Suffix.Length == 0 || other.Suffix.Length == 0) return Suffix.Length == 0 ? 1 : -1;
            string[] mine = Suffix.Split('.'), theirs = other.Suffix.Split('.');
            for (var i = 0; i < Math.Min(mine.Length, theirs.Length); i++)
            {
                bool a = long.TryParse(mine[i], NumberStyles.None, CultureInfo.InvariantCulture, out var x),
                    b = long.TryParse(theirs[i], NumberStyles.None, CultureInfo.InvariantCulture, out var y);
                order = a && b ? x.CompareTo(y) : a != b ? (a ? -1 : 1) : Math.Sign(string.CompareOrdinal(mine[i], theirs[i]));
                if (order != 0) return order;
            }
            return mine.Length.CompareTo(theirs.Length);
        }
    }

    public static IEnumerable<Overload> All =>
    [
        Overload.Of("semver(string): kubernetes.Semver",
            a => Read((string)a[0]!, lenient: false) is { } version ? version : new CelError($"Invalid Semantic Version \"{a[0]}\"")),
        Overload.Of("semver(string, bool): kubernetes.Semver",
            a => Read((string)a[0]!, (bool)a[1]!) is { } version ? version : new CelError($"Invalid Semantic Version \"{a[0]}\"")),
        Overload.Of("isSemver(string): bool", a => Read((string)a[0]!, lenient: false) is not null),
        Overload.Of("isSemver(string, bool): bool", a => Read((string)a[0]!, (bool)a[1]!) is not null),
        Overload.Of("kubernetes.Semver.major(): int", a => ((Semver)a[0]!).Major),
        Overload.Of("kubernetes.Semver.minor(): int", a => ((Semver)a[0]!).Minor),
        Overload.Of("kubernetes.Semver.patch(): int", a => ((Semver)a[0]!).Patch),
        Overload.Of("kubernetes.Semver.isLessThan(kubernetes.Semver): bool", a => ((Semver)a[0]!).CompareTo((Semver)a[1]!) < 0),
        Overload.Of("kubernetes.Semver.isGreaterThan(kubernetes.Semver): bool", a => ((Semver)a[0]!).CompareTo((Semver)a[1]!) > 0),
        Overload.Of("kubernetes.Semver.compareTo(kubernetes.Semver): int", a => (long)((Semver)a[0]!).CompareTo((Semver)a[1]!)),
    ];

    internal static bool IsValid(string text) => Read(text, lenient: false) is not null;

    /// <param name="lenient">Accepts a leading v, missing parts and leading zeros.</param>
    private static Semver? Read(string text, bool lenient)
    {
        if (lenient) text = text.TrimStart('v');
        text = text.Split('+', 2)[0];
        var dash = text.IndexOf('-');
        var parts = (dash < 0 ? text : text[..dash]).Split('.');
        if (parts.Length > 3 || (!lenient && parts.Length < 3) || (dash >= 0 && text[(dash + 1)..].Split('.').Contains(""))) return null;
        var numbers = new long[3];
        for (var i = 0; i < parts.Length; i++)
        {
            if (!long.TryParse(parts[i], NumberStyles.None, CultureInfo.InvariantCulture, out numbers[i])
                || (!lenient && parts[i].Length > 1 && parts[i][0] == '0'))
            {
                return null;
            }
        }
        return new Semver(numbers[0], numbers[1], numbers[2], dash < 0 ? "" : text[(dash + 1)..]);
    }
}
