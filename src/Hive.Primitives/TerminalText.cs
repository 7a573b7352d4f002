using System.Globalization;
using System.Text;

namespace Hive;

/// <summary>
/// Makes foreign text safe to print on a terminal. Control characters are shown as <c>\u001b</c>,
/// so that no text can move the cursor, change the window title or reverse a line.
/// </summary>
public static class TerminalText
{
    /// <summary>Makes one line of a text, so that it cannot pose as a line of Hive. An inner line break becomes <c>\n</c>.</summary>
    public static string Line(string text) => Escape(text.TrimEnd('\r', '\n')).Replace("\r", "", StringComparison.Ordinal)
        .Replace("\n", @"\n", StringComparison.Ordinal);

    /// <summary>Escapes unprintable characters, except line ends and tabs. It is for text that is meant to have several lines.</summary>
    /// <param name="isData">The text goes to a file or pipe, where carriage returns and marks of direction may be part of a value.</param>
    public static string Escape(ReadOnlySpan<char> text, bool isData = false)
    {
        var shown = new StringBuilder(text.Length);
        for (int at = 0; at < text.Length; at++)
        {
            char letter = text[at];
            bool isLayout = text[at..] is ['\n' or '\t', ..] or ['\r', '\n', ..];
            bool isValue = isData && (letter == '\r' || !char.IsControl(letter));
            if (isLayout || isValue || !IsUnprintable(letter)) shown.Append(letter);
            else shown.Append(CultureInfo.InvariantCulture, $"\\u{(int)letter:x4}");
        }
        return shown.ToString();
    }

    /// <summary>
    /// True for control characters, line separators, marks of direction and spaces without width.
    /// The joiners U+200C and U+200D are printable, because Persian words and emoji need them.
    /// </summary>
    public static bool IsUnprintable(char letter) => char.IsControl(letter) || letter is '\u061C' or '\u200B' or '\u200E' or '\u200F'
        or (>= '\u2028' and <= '\u202E') or (>= '\u2060' and <= '\u206F') or '\uFEFF' or (>= '\uFFF9' and <= '\uFFFB');
}
