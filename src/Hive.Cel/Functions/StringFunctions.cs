using System.Text;

namespace Hive.Cel.Functions;

/// <summary>Functions on texts. Positions are counted in code points.</summary>
internal static class StringFunctions
{
    public static IEnumerable<Overload> All =>
    [
        Overload.Of("string.contains(string): bool", a => Text(a).Contains(Text(a, 1), StringComparison.Ordinal)),
        Overload.Of("string.startsWith(string): bool", a => Text(a).StartsWith(Text(a, 1), StringComparison.Ordinal)),
        Overload.Of("string.endsWith(string): bool", a => Text(a).EndsWith(Text(a, 1), StringComparison.Ordinal)),
        Overload.Of("string.charAt(int): string",
            a => Part(Text(a), (long)a[1]!, (long)a[1]! == CodePoints.Count(Text(a)) ? (long)a[1]! : (long)a[1]! + 1)),
        Overload.Of("string.substring(int): string", a => Part(Text(a), (long)a[1]!, CodePoints.Count(Text(a)))),
        Overload.Of("string.substring(int, int): string", a => Part(Text(a), (long)a[1]!, (long)a[2]!)),
        Overload.Of("string.indexOf(string): int", a => IndexOf(Text(a), Text(a, 1), 0)),
        Overload.Of("string.indexOf(string, int): int", a => IndexOf(Text(a), Text(a, 1), (long)a[2]!)),
        Overload.Of("string.lastIndexOf(string): int",
            a => LastIndexOf(Text(a), Text(a, 1), Math.Max(0, CodePoints.Count(Text(a)) - (Text(a, 1).Length == 0 ? 0 : 1)))),
        Overload.Of("string.lastIndexOf(string, int): int", a => LastIndexOf(Text(a), Text(a, 1), (long)a[2]!)),
        Overload.Of("string.lowerAscii(): string", a => Ascii(Text(a), char.ToLowerInvariant)),
        Overload.Of("string.upperAscii(): string", a => Ascii(Text(a), char.ToUpperInvariant)),
        Overload.Of("string.trim(): string", a => Text(a).Trim()),
        Overload.Of("string.reverse(): string", a => string.Concat(Text(a).EnumerateRunes().Reverse().Select(rune => rune.ToString())))
            .AsExtension(),
        Overload.Of("string.replace(string, string): string", (evaluation, a) => Replace(evaluation, Text(a), Text(a, 1), Text(a, 2), -1)),
        Overload.Of("string.replace(string, string, int): string",
            (evaluation, a) => Replace(evaluation, Text(a), Text(a, 1), Text(a, 2), (long)a[3]!)),
        Overload.Of("string.split(string): list<string>", (evaluation, a) => Split(evaluation, Text(a), Text(a, 1), -1)),
        Overload.Of("string.split(string, int): list<string>", (evaluation, a) => Split(evaluation, Text(a), Text(a, 1), (long)a[2]!)),
        Overload.Of("list<string>.join(): string", (evaluation, a) => Join(evaluation, (IReadOnlyList<object?>)a[0]!, "")),
        Overload.Of("list<string>.join(string): string", (evaluation, a) => Join(evaluation, (IReadOnlyList<object?>)a[0]!, Text(a, 1))),
        TextFormat.Function,
        Overload.Of("strings.quote(string): string", a => Quote(Text(a))),
    ];

    private static string Text(object?[] arguments, int index = 0) => (string)arguments[index]!;

    private static object Part(string text, long from, long to)
    {
        int start = CodePoints.UnitAt(text, from), end = CodePoints.UnitAt(text, to);
        if (start < 0) return new CelError($"index out of range: {from}");
        if (end < 0) return new CelError($"index out of range: {to}");
        return start <= end ? text[start..end] : new CelError($"invalid substring range. start: {from}, end: {to}");
    }

    private static object IndexOf(string text, string wanted, long from) => Search(text, wanted, from,
        start => text.IndexOf(wanted, start, StringComparison.Ordinal));

    private static object LastIndexOf(string text, string wanted, long from) => Search(text, wanted, from,
        start => text.AsSpan(0, Math.Min(text.Length, start + wanted.Length)).LastIndexOf(wanted));

    private static object Search(string text, string wanted, long from, Func<int, int> find)
    {
        if (wanted.Length == 0) return from;
        if (from < 0) return new CelError($"index out of range: {from}");
        int start = CodePoints.UnitAt(text, from);
        return start < 0 || start == text.Length ? -1L : Position(text, find(start));
    }

    private static long Position(string text, int unit) => unit < 0 ? -1 : CodePoints.Count(text[..unit]);

    private static string Ascii(string text, Func<char, char> change) => string.Create(text.Length, (text, change), static (span, state) =>
    {
        for (int i = 0; i < span.Length; i++) span[i] = char.IsAscii(state.text[i]) ? state.change(state.text[i]) : state.text[i];
    });

    /// <param name="most">Maximum number of replacements. Negative: no limit.</param>
    private static object Replace(Evaluation evaluation, string text, string old, string next, long most)
    {
        var positions = new List<int>();
        for (int at = 0; at <= text.Length && (most < 0 || positions.Count < most); at += Math.Max(old.Length, 1))
        {
            int found = text.IndexOf(old, at, StringComparison.Ordinal);
            if (found < 0) break;
            at = found;
            if (old.Length > 0 || at == text.Length || !char.IsLowSurrogate(text[at])) positions.Add(at);
        }
        // The result can be much longer than the arguments.
        if (!evaluation.Charge(positions.Count * (long)next.Length / 10)) return CelProgram.TooExpensive;
        var result = new StringBuilder();
        int done = 0;
        foreach (int at in positions)
        {
            result.Append(text, done, at - done).Append(next);
            done = at + old.Length;
        }
        return result.Append(text, done, text.Length - done).ToString();
    }

    private static object Split(Evaluation evaluation, string text, string separator, long most)
    {
        if (!evaluation.Charge(text.Length)) return CelProgram.TooExpensive;
        if (most == 0) return new List<object?>();
        if (separator.Length > 0)
        {
            return new List<object?>(text.Split(separator, most < 0 ? int.MaxValue : (int)Math.Min(most, int.MaxValue)));
        }
        var letters = text.EnumerateRunes().Select(rune => rune.ToString()).ToArray();
        if (most < 0 || letters.Length <= most) return new List<object?>(letters);
        return new List<object?>([.. letters.Take((int)most - 1), string.Concat(letters.Skip((int)most - 1))]);
    }

    private static object Join(Evaluation evaluation, IReadOnlyList<object?> items, string separator)
    {
        long length = 0;
        foreach (object? item in items)
        {
            if (item is not string text) return CelError.NoOverload;
            length += text.Length + separator.Length;
        }
        return evaluation.Charge(items.Count + (length / 10)) ? string.Join(separator, items) : CelProgram.TooExpensive;
    }

    internal static string Quote(string text)
    {
        var result = new StringBuilder("\"");
        foreach (char unit in text)
        {
            int simple = "\a\b\f\n\r\t\v\\\"".IndexOf(unit);
            if (simple >= 0) result.Append('\\').Append("abfnrtv\\\""[simple]);
            else result.Append(unit);
        }
        return result.Append('"').ToString();
    }
}
