namespace Hive.Objects;

/// <summary>Checks users' text that becomes a part of an HTTP header.</summary>
public static class HeaderText
{
    public static bool IsToken(string text) =>
        text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || "!#$%&'*+-.^_`|~".Contains(c, StringComparison.Ordinal));

    /// <param name="bytes">One character for each byte.</param>
    public static bool IsValue(string bytes) => bytes.All(c => c is '\t' or (>= ' ' and <= '\u00ff' and not '\u007f'));
}
