using System.Text;
using Hive.Configuration;
using Hive.Platform;

namespace Hive.Terminal;

/// <summary>Reads a secret from standard input. A terminal does not show it.</summary>
internal static class SecretInput
{
    public static byte[] Read(string name, bool isRaw)
    {
        using Stream input = Console.OpenStandardInput();
        byte[] given = Console.IsInputRedirected ? UserFile.ReadBytes(input, "standard input") : Ask(name);
        if (isRaw) return given;
        byte[] value = Clean(given);
        return value.Length > 0 ? value : throw new UsageException("the input is empty, so nothing was changed. --raw would store it");
    }

    /// <summary>Drops what <c>echo</c> or an editor has added to one line. Several lines and binary data stay whole.</summary>
    public static byte[] Clean(byte[] given)
    {
        ReadOnlySpan<byte> text = UserText.SecretBytes(given);
        if (!System.Text.Unicode.Utf8.IsValid(text)) return given;
        ReadOnlySpan<byte> line = text.TrimEnd("\r\n"u8);
        return (line.Contains((byte)'\n') ? text : line).ToArray();
    }

    private static byte[] Ask(string name)
    {
        Console.Error.Write($"Value of {name}: ");
        var typed = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace) typed.Length = Math.Max(0, typed.Length - 1);
            else if (!char.IsControl(key.KeyChar)) typed.Append(key.KeyChar);
        }
        Console.Error.WriteLine();
        return Encoding.UTF8.GetBytes(typed.ToString());
    }
}
