namespace Hive.Configuration;

/// <summary>Writes words of commands that a user can paste.</summary>
internal static class ShellWord
{
    /// <summary>A word that a POSIX shell reads as this text.</summary>
    public static string Quote(string text) => text.All(c => char.IsAsciiLetterOrDigit(c) || "/._-:,".Contains(c))
        ? text
        : $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
