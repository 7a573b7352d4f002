using System.Text;

namespace Hive;

/// <summary>Writes one word of a command for pasting. <see cref="ShellCommand"/> joins such words.</summary>
public static class ShellWord
{
    /// <summary>A line break. The shell drops those at the end of <c>$(...)</c>, but has one as the third of its separators.</summary>
    private const string LineBreak = "${IFS#??}";

    /// <summary>Returns one printable line that a POSIX shell reads as one word with this text.</summary>
    public static string Quote(string text)
    {
        // No argument can have a zero byte. Without it, the word would name another object. No object's name has a percent sign.
        text = text.Replace("\0", "%00", StringComparison.Ordinal);
        if (text is [not '=', ..] && text.All(IsPlain)) return text;
        return text.Any(NeedsCode) ? Encoded(text) : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
    }

    private static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || "/._-:,@=+".Contains(letter);

    /// <summary>A backtick would seem to end a command in a sentence. In fish, a backslash can escape the closing quote.</summary>
    private static bool NeedsCode(char letter) => letter is '`' or '\\' || TerminalText.IsUnprintable(letter);

    private static string Encoded(string text)
    {
        string head = text.TrimEnd('\n');
        var word = new StringBuilder("\"$(printf '");
        foreach (byte unit in Encoding.UTF8.GetBytes(head))
        {
            // printf would read a dash at the start as an option.
            if (IsPlain((char)unit) && unit != '-') word.Append((char)unit);
            else word.Append('\\').Append(Convert.ToString(unit, 8).PadLeft(3, '0'));
        }
        word.Append("')");
        return word.Insert(word.Length, LineBreak, text.Length - head.Length).Append('"').ToString();
    }
}
