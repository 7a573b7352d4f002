using System.Text;

namespace Hive.Tests.UsersText;

/// <summary>The ways in which editors and shells save the same text.</summary>
internal static class FileVariants
{
    private const string Mark = "\uFEFF";

    /// <summary>Each gives the result of the clean file. The second argument is a line of comment, if the format has comments.</summary>
    public static readonly (string Name, Func<string, string, byte[]> Save)[] Harmless =
    [
        ("byte order mark", (text, _) => Utf8(Mark + text)),
        ("CRLF", (text, _) => Utf8(Windows(text))),
        ("CR", (text, _) => Utf8(text.ReplaceLineEndings("\r"))),
        ("mixed line ends", (text, _) => Utf8(text.TrimEnd() + "\r\n")),
        ("Notepad", (text, _) => Utf8(Mark + Windows(text).TrimEnd())),
        ("PowerShell", (text, _) => Encoding.Unicode.GetBytes(Mark + Windows(text))),
        ("UTF-16, big endian", (text, _) => Encoding.BigEndianUnicode.GetBytes(Mark + text)),
        ("UTF-32", (text, _) => Encoding.UTF32.GetBytes(Mark + text)),
        ("no last line end", (text, _) => Utf8(text.TrimEnd())),
        ("empty lines", (text, _) => Utf8($"\n{text}\n\n")),
        ("blanks at line ends", (text, _) => Utf8(text.ReplaceLineEndings("  \n"))),
        ("indented", (text, _) => Utf8(text.Contains("\n---\n", StringComparison.Ordinal) ? text : " " + text.ReplaceLineEndings("\n "))),
        ("comment in Windows-1252", (text, comment) => [.. Encoding.Latin1.GetBytes(comment), .. Utf8(text)]),
        ("joined to a file of comments", (text, comment) => Utf8(comment + Mark + text)),
        ("a mark in each document", (text, note) => Utf8(Mark + text.Replace("\n---\n", $"\n---\n{Mark}{note}", StringComparison.Ordinal))),
    ];

    /// <summary>Each makes a path that cannot be read, and has the words that name the cause.</summary>
    public static readonly (string Cause, Action<string> Make)[] Unreadable =
    [
        ("does not exist", _ => { }),
        ("is a link to", path => File.CreateSymbolicLink(path, "ann@laptop.4711")),
        ("is a folder", path => Directory.CreateDirectory(path)),
    ];

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    private static string Windows(string text) => text.ReplaceLineEndings("\r\n");
}
