namespace Hive.Drone.Variables;

/// <summary>The value of a key in a file of variables.</summary>
/// <param name="Value">Null if the file lacks the key, or has a problem.</param>
public readonly record struct FileValue(string? Value, string? Problem = null);

/// <summary>
/// Parses the file of a <c>fileKeyRef</c>. Each entry is <c>NAME='VALUE'</c>. A value has no escapes, and
/// may span lines. Problems never quote the file, because it may hold secrets.
/// </summary>
public static class EnvFile
{
    private const string Blanks = " \t";

    /// <summary>Finds the first entry with this key. Later lines are not checked.</summary>
    public static FileValue Find(string text, string key)
    {
        text = text.Replace("\r\n", "\n", StringComparison.Ordinal);
        for (ReadOnlySpan<char> rest = text; !rest.IsEmpty; rest = AfterLine(rest))
        {
            if (EndsLine(rest)) continue;
            int start = text.Length - rest.Length;
            string? problem = ReadEntry(ref rest, out string name, out string value);
            if (problem is not null) return new FileValue(null, $"line {text.AsSpan(0, start).Count('\n') + 1} {problem}");
            if (name == key) return new FileValue(value);
        }
        return new FileValue(null);
    }

    /// <summary>Reads up to the end of the value. Returns null, or what is wrong.</summary>
    private static string? ReadEntry(ref ReadOnlySpan<char> rest, out string name, out string value)
    {
        (name, value) = ("", "");
        rest = rest.TrimStart(Blanks);
        int equals = rest.IndexOfAny('=', '\n');
        if (equals <= 0 || rest[equals] != '=') return "must have the form NAME='VALUE'";
        if (rest[equals - 1] is ' ' or '\t') return "has a space before the =";
        name = rest[..equals].ToString();
        rest = rest[(equals + 1)..];
        // As in a shell, a space ends the assignment.
        if (rest is [' ' or '\t', ..]) return null;
        if (rest is not ['\'', ..]) return "must have its value in single quotes";
        int length = rest[1..].IndexOf('\'');
        if (length < 0) return "lacks the closing quote";
        value = rest.Slice(1, length).ToString();
        rest = rest[(length + 2)..];
        if (value.Contains('\0', StringComparison.Ordinal)) return "has a NUL character";
        return EndsLine(rest) ? null : "has text after the closing quote";
    }

    private static bool EndsLine(ReadOnlySpan<char> rest) => rest.TrimStart(Blanks) is [] or ['\n' or '#', ..];

    private static ReadOnlySpan<char> AfterLine(ReadOnlySpan<char> rest) => rest.IndexOf('\n') is >= 0 and var end ? rest[(end + 1)..] : [];
}
