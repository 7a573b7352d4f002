using System.Text;

namespace Hive.Backups;

/// <summary>The bytes of a password file, which need not be text.</summary>
internal static class RepositoryPassword
{
    public const string Changed = "an earlier release created this repository with a changed password, because the password file is no "
        + "UTF-8 text or has a zero byte. That password may be very short";

    private const char Undecodable = '\uFFFD';

    /// <summary>Follows a byte order mark and trims, as restic does.</summary>
    public static string TextOf(byte[] file)
    {
        using var reader = new StreamReader(new MemoryStream(file));
        return reader.ReadToEnd().Trim();
    }

    /// <summary>True if a variable can carry the password.</summary>
    public static bool IsText(byte[] file) => !TextOf(file).AsSpan().ContainsAny('\0', Undecodable);

    /// <summary>True if the bytes are themselves the result of a failed decoding.</summary>
    public static bool WasDecoded(byte[] file) => file.AsSpan().IndexOf("\uFFFD"u8) >= 0;

    /// <summary>
    /// The passwords to try, beginning with the file itself. Release f884134a decoded the file for the Secret,
    /// and restic got only the part before a zero byte.
    /// </summary>
    public static byte[][] FormsOf(byte[] file)
    {
        string[] changed = IsText(file) ? [] : [TextOf(file), TextOf(file).Split('\0')[0]];
        return [.. changed.Where(text => text.Length > 0).Select(Encoding.UTF8.GetBytes).Prepend(file).DistinctBy(Convert.ToHexString)];
    }
}
