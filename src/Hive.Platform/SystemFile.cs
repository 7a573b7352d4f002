namespace Hive.Platform;

#pragma warning disable RS0030 // The one place for the calls that BannedSymbols.Reading.txt lists.

/// <summary>
/// Reads Hive's own files, and those of the kernel and the operating system. It throws the exceptions
/// of .NET, and does not check the encoding. A file that a user gives to Hive needs <see cref="UserFile"/>.
/// </summary>
public static class SystemFile
{
    public static string ReadText(string path) => File.ReadAllText(path);

    public static string[] ReadLines(string path) => File.ReadAllLines(path);

    /// <summary>Reads only as far as the caller goes.</summary>
    public static IEnumerable<string> EachLine(string path) => File.ReadLines(path);

    public static byte[] ReadBytes(string path) => File.ReadAllBytes(path);

    public static FileStream Open(string path) => File.OpenRead(path);
}
