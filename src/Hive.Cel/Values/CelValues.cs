using System.Globalization;
using System.Text;

namespace Hive.Cel;

/// <summary>
/// A value with fields or keys. CEL values are .NET objects: null, bool, long, ulong, double,
/// string, <see cref="CelBytes"/>, <see cref="CelTimestamp"/>, <see cref="CelDuration"/>, lists as
/// IReadOnlyList of such values, maps as this class, <see cref="CelOptional"/>,
/// <see cref="CelType"/> and <see cref="CelOpaque"/>.
/// </summary>
public abstract class CelMap
{
    public abstract int Count { get; }

    /// <summary>The keys, always in the same order.</summary>
    public abstract IEnumerable<object?> Keys { get; }

    public abstract bool TryGet(object? key, out object? value);

    /// <summary>False for an object with named fields, whose keys cannot be iterated.</summary>
    public virtual bool IsMap => true;
}

/// <summary>
/// A list whose elements have keys. Two such lists are equal in any order. Adding lists replaces
/// elements with the same key.
/// </summary>
public abstract class CelKeyedList : IReadOnlyList<object?>
{
    public abstract int Count { get; }

    public abstract object? this[int index] { get; }

    public abstract string KeyOf(int index);

    public IEnumerator<object?> GetEnumerator() => Enumerable.Range(0, Count).Select(index => this[index]).GetEnumerator();

    System.Collections.IEnumerator System.Collections.IEnumerable.GetEnumerator() => GetEnumerator();

    internal SortedDictionary<string, object?> ByKey()
    {
        var items = new SortedDictionary<string, object?>(StringComparer.Ordinal);
        for (int i = 0; i < Count; i++) items[KeyOf(i)] = this[i];
        return items;
    }
}

/// <summary>An immutable byte string.</summary>
public sealed record CelBytes(ReadOnlyMemory<byte> Memory)
{
    public bool Equals(CelBytes? other) => other is not null && Memory.Span.SequenceEqual(other.Memory.Span);

    public override int GetHashCode() => Memory.Length;
}

/// <summary>A value that may be absent.</summary>
public sealed record CelOptional(bool HasValue, object? Value)
{
    public static readonly CelOptional None = new(false, null);

    public static CelOptional Of(object? value) => new(true, value);
}

/// <summary>A value that only functions can read. Compared by content.</summary>
public abstract record CelOpaque(CelType Type)
{
    public virtual bool Equals(CelOpaque? other) => Type.Name == other?.Type.Name;

    public override int GetHashCode() => Type.Name.Length;
}

/// <summary>
/// A failed evaluation. It is used like a value, so that <c>a || b</c> can be true although
/// <c>a</c> has failed.
/// </summary>
public sealed record CelError(string Message)
{
    public static CelError NoOverload { get; } = new("no such overload");
}

/// <summary>A map in memory. Numbers that are equal are the same key, even if their types differ.</summary>
internal sealed class MapValue : CelMap
{
    private static readonly object NullKey = new();
    private readonly OrderedDictionary<object, object?> _pairs = new(KeyComparer.Instance);

    public override int Count => _pairs.Count;

    public override IEnumerable<object?> Keys => _pairs.Keys.Select(key => key == NullKey ? null : key);

    public void Set(object? key, object? value) => _pairs[key ?? NullKey] = value;

    public override bool TryGet(object? key, out object? value) => _pairs.TryGetValue(key ?? NullKey, out value);

    private sealed class KeyComparer : IEqualityComparer<object>
    {
        public static readonly KeyComparer Instance = new();

        public new bool Equals(object? left, object? right) => ValueComparison.ScalarsEqual(left, right);

        public int GetHashCode(object value) => value switch
        {
            long number => ((double)number).GetHashCode(),
            ulong number => ((double)number).GetHashCode(),
            _ => value.GetHashCode(),
        };
    }
}

/// <summary>Equality and order of values.</summary>
internal static class ValueComparison
{
    /// <summary>
    /// Deep equality. Values of different types are not equal, but numbers are compared by value.
    /// Costs one unit for each pair of elements.
    /// </summary>
    public static bool AreEqual(object? left, object? right, Evaluation evaluation)
    {
        if (!evaluation.Charge(1)) return false;
        switch (left, right)
        {
            case (CelKeyedList a, CelKeyedList b):
                if (a.Count != b.Count || !evaluation.Charge(a.Count)) return false;
                SortedDictionary<string, object?> others = b.ByKey();
                return a.ByKey().All(pair => others.TryGetValue(pair.Key, out object? other) && AreEqual(pair.Value, other, evaluation));
            case (CelKeyedList a, IReadOnlyList<object?> b):
                return a.Count == b.Count && a.All(item => b.Any(other => AreEqual(item, other, evaluation)));
            case (IReadOnlyList<object?> a, IReadOnlyList<object?> b):
                if (a.Count != b.Count) return false;
                for (int i = 0; i < a.Count; i++)
                {
                    if (!AreEqual(a[i], b[i], evaluation)) return false;
                }
                return true;
            case (CelMap a, CelMap b):
                if (a.Count != b.Count) return false;
                foreach (object? key in a.Keys)
                {
                    if (a.TryGet(key, out object? mine) != b.TryGet(key, out object? other) || !AreEqual(mine, other, evaluation))
                    {
                        return false;
                    }
                }
                return true;
            case (CelOptional a, CelOptional b):
                return a.HasValue == b.HasValue && AreEqual(a.Value, b.Value, evaluation);
            case (CelType a, CelType b):
                return a.Name == b.Name;
            default:
                return ScalarsEqual(left, right);
        }
    }

    public static bool ScalarsEqual(object? left, object? right)
    {
        if (left is long a && right is long b) return a == b;
        if (IsNumber(left) && IsNumber(right)) return Compare(left!, right!) == 0;
        return Equals(left, right);
    }

    /// <summary>Null if the values have no order, or if one is NaN.</summary>
    public static int? Compare(object left, object right) => (left, right) switch
    {
        (long a, long b) => a.CompareTo(b),
        (string a, string b) => CompareText(a, b),
        (bool a, bool b) => a.CompareTo(b),
        (CelBytes a, CelBytes b) => a.Memory.Span.SequenceCompareTo(b.Memory.Span),
        (CelTimestamp a, CelTimestamp b) => a.Nanoseconds.CompareTo(b.Nanoseconds),
        (CelDuration a, CelDuration b) => a.Nanoseconds.CompareTo(b.Nanoseconds),
        (double a, _) when double.IsNaN(a) => null,
        (_, double b) when double.IsNaN(b) => null,
        (double a, _) when IsNumber(right) => a.CompareTo(Real(right)),
        (_, double b) when IsNumber(left) => Real(left).CompareTo(b),
        _ when IsNumber(left) && IsNumber(right) => Whole(left).CompareTo(Whole(right)),
        _ => null,
    };

    public static bool IsNumber(object? value) => value is long or ulong or double;

    /// <summary>Compares by code points. The order of UTF-16 units would be different.</summary>
    private static int CompareText(string left, string right)
    {
        int at = left.AsSpan().CommonPrefixLength(right);
        if (at == left.Length || at == right.Length) return left.Length.CompareTo(right.Length);
        bool a = char.IsSurrogate(left[at]), b = char.IsSurrogate(right[at]);
        return a == b ? left[at].CompareTo(right[at]) : a ? 1 : -1;
    }

    private static Int128 Whole(object value) => value is long number ? number : (ulong)value;

    private static double Real(object value) => Convert.ToDouble(value, CultureInfo.InvariantCulture);
}

/// <summary>Converts values to text, and finds their types.</summary>
internal static class ValueText
{
    public static CelType TypeOf(object? value) => value switch
    {
        null => CelType.Null,
        bool => CelType.Bool,
        long => CelType.Int,
        ulong => CelType.Uint,
        double => CelType.Double,
        string => CelType.String,
        CelBytes => CelType.Bytes,
        CelTimestamp => CelType.Timestamp,
        CelDuration => CelType.Duration,
        CelType => CelType.Type,
        CelOptional => CelType.OptionalOf(CelType.Dyn),
        CelOpaque opaque => opaque.Type,
        CelMessage message => message.Type,
        CelMap => CelType.MapOf(CelType.Dyn, CelType.Dyn),
        _ => CelType.ListOf(CelType.Dyn),
    };

    /// <summary>The shortest text that gives the same number. From a million on it has an exponent, as in Go: <c>1.5e+06</c>.</summary>
    public static string Of(double value)
    {
        if (!double.IsFinite(value)) return double.IsNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
        string text = Math.Abs(value).ToString("R", CultureInfo.InvariantCulture).Replace('E', 'e');
        if (Math.Abs(value) >= 1e6 && !text.Contains('e'))
        {
            string digits = text.Replace(".", "", StringComparison.Ordinal).TrimEnd('0').Insert(1, ".").TrimEnd('.');
            text = string.Create(CultureInfo.InvariantCulture, $"{digits}e+{text.Split('.')[0].Length - 1:00}");
        }
        return double.IsNegative(value) ? "-" + text : text;
    }

    private static string NameOf(CelType type) => type.Kind switch
    {
        CelTypeKind.Null => "null_type",
        CelTypeKind.Timestamp => "google.protobuf.Timestamp",
        CelTypeKind.Duration => "google.protobuf.Duration",
        _ => type.Name,
    };

    /// <summary>A value in messages: <c>[1, a]</c>.</summary>
    public static string Show(object? value) => value switch
    {
        null => "null",
        string text => text,
        bool flag => flag ? "true" : "false",
        double number => Of(number),
        IFormattable number and (long or ulong) => number.ToString(null, CultureInfo.InvariantCulture),
        CelType type => NameOf(type),
        CelBytes bytes => Encoding.UTF8.GetString(bytes.Memory.Span),
        IReadOnlyList<object?> list => $"[{string.Join(", ", list.Take(20).Select(Show))}]",
        _ => value.ToString() ?? "",
    };
}
