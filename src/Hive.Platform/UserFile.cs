using System.Runtime.InteropServices;

namespace Hive.Platform;

/// <summary>
/// Reads the files that a user writes or names. Each failure is a <see cref="UserFileException"/>.
/// <see cref="SystemFile"/> reads those of Hive and of the machine.
/// </summary>
public static class UserFile
{
    /// <summary>The most that is read into memory. It ends the reading of a device or of a wrongly named archive.</summary>
    private const int MostMebibytes = 128;

    /// <summary>Reads a format with comments. The parser must refuse values that could not be decoded.</summary>
    public static UserText Read(string path) => UserText.Decode(ReadBytes(path));

    /// <summary>Reads a text of which every byte must be decoded.</summary>
    public static string ReadText(string path)
    {
        UserText text = Read(path);
        return text.Problem is { } problem ? throw new UserFileException(path, problem) : text.Text;
    }

    /// <summary>Reads certificates or a key. Their parser refuses all but ASCII inside a block, and ignores the text around it.</summary>
    public static string ReadPem(string path) => Read(path).Text;

    /// <summary>Reads a secret, or a file that is only copied. The file may be a pipe.</summary>
    public static byte[] ReadBytes(string path)
    {
        using FileStream file = Open(path);
        return ReadBytes(file, path);
    }

    /// <param name="name">The name of the source in errors.</param>
    public static byte[] ReadBytes(Stream source, string name)
    {
        using var all = new MemoryStream();
        byte[] buffer = new byte[16 * 1024];
        try
        {
            while (source.Read(buffer) is > 0 and int count)
            {
                if (all.Length + count > MostMebibytes << 20) throw new IOException($"it is larger than {MostMebibytes} MiB");
                all.Write(buffer, 0, count);
            }
            return all.ToArray();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new UserFileException(name, Reason(name, failure), failure);
        }
    }

    /// <summary>Opens a file of any size, such as an archive.</summary>
    public static FileStream Open(string path)
    {
        if (path.Contains('\0')) throw new UserFileException(path.Replace('\0', '?'), "its name has a zero byte");
        try
        {
            return SystemFile.Open(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UserFileException(path, Reason(path, failure), failure);
        }
    }

    private static string Reason(string path, Exception failure) => failure switch
    {
        ArgumentException => "this is not the name of a file",
        FileNotFoundException or DirectoryNotFoundException => new FileInfo(path).LinkTarget is { } target
            ? $"it is a link to {target}, which does not exist"
            : "it does not exist",
        UnauthorizedAccessException when Directory.Exists(path) => "it is a folder; name a file",
        UnauthorizedAccessException => "permission is denied; run this as the user who owns it",
        // On Linux, the HResult of an IOException is the error number.
        { HResult: > 0 } => Marshal.GetPInvokeErrorMessage(failure.HResult),
        _ => failure.Message.TrimEnd('.'),
    };
}

/// <summary>A user's file cannot be read. The message is one sentence with the file and the cause.</summary>
public sealed class UserFileException(string path, string reason, Exception? inner = null)
    : IOException(TerminalText.Line($"cannot read {(path.Length > 0 ? path : "\"\"")}: {reason}"), inner)
{
    /// <summary>The cause alone, for a sentence that names the file itself.</summary>
    public string Reason { get; } = TerminalText.Line(reason);
}
