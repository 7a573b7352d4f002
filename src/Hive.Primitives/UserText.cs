using System.Text;
using System.Text.Unicode;

namespace Hive;

/// <summary>
/// The text of a user's file, without byte order marks and with <c>\n</c> as its line end. Bytes of
/// another encoding do no harm in a comment. So a parser reads <see cref="Text"/>, and refuses each
/// value for which <see cref="Spoils"/> is true.
/// </summary>
/// <param name="Text">Has U+FFFD in place of bytes that could not be decoded.</param>
/// <param name="IsExact">All bytes were decoded.</param>
public readonly record struct UserText(string Text, bool IsExact)
{
    /// <summary>The error for a value that could not be decoded.</summary>
    public const string WrongEncoding = "the text is neither UTF-8 nor UTF-16; save it as UTF-8";

    private const char Undecoded = '\uFFFD';

    /// <summary>Decodes UTF-8, UTF-16, or UTF-32 with a byte order mark.</summary>
    public static UserText Decode(ReadOnlySpan<byte> bytes)
    {
        if (WideEncoding(bytes) is not { } wide) return new(Clean(Encoding.UTF8.GetString(bytes)), Utf8.IsValid(bytes));
        string text = wide.GetString(bytes);
        return new(Clean(text), bytes.SequenceEqual(wide.GetBytes(text)));
    }

    /// <summary>Unifies line ends, and drops byte order marks. Files that were joined have one at the start of a later line.</summary>
    public static string Clean(string text) => text.TrimStart('\uFEFF').Replace("\r\n", "\n", StringComparison.Ordinal)
        .Replace('\r', '\n').Replace("\n\uFEFF", "\n", StringComparison.Ordinal);

    /// <summary>
    /// The bytes of a file with secrets. A byte order mark is dropped, and UTF-16 becomes UTF-8. All
    /// other bytes stay as they are.
    /// </summary>
    public static ReadOnlySpan<byte> SecretBytes(ReadOnlySpan<byte> bytes)
    {
        if (bytes is [0xEF, 0xBB, 0xBF, .. var rest]) return rest;
        return WideEncoding(bytes) is not null && Decode(bytes) is { IsExact: true } wide ? Encoding.UTF8.GetBytes(wide.Text) : bytes;
    }

    /// <summary>True if this part of the text has bytes that could not be decoded.</summary>
    public bool Spoils(ReadOnlySpan<char> part) => !IsExact && part.Contains(Undecoded);

    /// <summary>The error for a format without comments, with the first line that could not be decoded. Null if there is none.</summary>
    public string? Problem => IsExact ? null : $"line {Text.TakeWhile(c => c != Undecoded).Count(c => c == '\n') + 1}: {WrongEncoding}";

    private static Encoding? WideEncoding(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [0xFF, 0xFE, 0, 0, ..] => Encoding.UTF32,
        [0, 0, 0xFE, 0xFF, ..] => new UTF32Encoding(bigEndian: true, byteOrderMark: false),
        [0xFF, 0xFE, ..] or [> 0, 0, > 0, 0, ..] => Encoding.Unicode,
        [0xFE, 0xFF, ..] or [0, > 0, 0, > 0, ..] => Encoding.BigEndianUnicode,
        _ => null,
    };
}
