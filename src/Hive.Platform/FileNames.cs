using System.Buffers;
using System.Runtime.InteropServices;
using System.Runtime.InteropServices.Marshalling;
using System.Text;
using System.Text.Unicode;

namespace Hive.Platform;

/// <summary>
/// Carries file names, which are bytes, in strings. A byte that is not part of UTF-8 text becomes an
/// unpaired surrogate, as in Python's "surrogateescape". The framework's calls would damage such a name.
/// </summary>
[CustomMarshaller(typeof(string), MarshalMode.ManagedToUnmanagedIn, typeof(FileNames))]
internal static unsafe partial class FileNames
{
    private const int EscapeBase = 0xDC00;
    private const int MostBytesOfCharacter = 3;
    private const int NoEntry = 2;

    /// <summary>The offset of <c>d_name</c> in <c>struct dirent</c> of 64-bit systems.</summary>
    private const int NameOffset = 19;

    public static string Decode(ReadOnlySpan<byte> bytes)
    {
        if (Utf8.IsValid(bytes)) return Encoding.UTF8.GetString(bytes);
        var name = new StringBuilder();
        while (!bytes.IsEmpty)
        {
            bool isText = Rune.DecodeFromUtf8(bytes, out Rune rune, out int length) == OperationStatus.Done;
            if (isText) name.Append(rune.ToString());
            else name.Append((char)(EscapeBase + bytes[0]));
            bytes = bytes[(isText ? length : 1)..];
        }
        return name.ToString();
    }

    public static byte[] Encode(string name)
    {
        byte[] bytes = new byte[name.Length * MostBytesOfCharacter];
        return bytes[..Encode(name, bytes)];
    }

    /// <summary>Encodes the characters that fit, and returns the number of bytes.</summary>
    public static int Encode(ReadOnlySpan<char> name, Span<byte> bytes)
    {
        int length = 0;
        while (true)
        {
            OperationStatus status = Utf8.FromUtf16(name, bytes[length..], out int read, out int written, replaceInvalidSequences: false);
            length += written;
            if (status != OperationStatus.InvalidData || length == bytes.Length) return length;

            // The high bit is always set, so that no surrogate becomes a slash, a dot or the end of the name.
            bytes[length++] = (byte)(name[read] | 0x80);
            name = name[(read + 1)..];
        }
    }

    /// <summary>Replaces the escaped bytes, for a message.</summary>
    public static string Printable(string name) => Encoding.UTF8.GetString(Encode(name));

    /// <summary>Lists the names in a folder, in no order. A folder that was deleted has none.</summary>
    public static IEnumerable<string> In(string folder)
    {
        nint listing = opendir(folder);
        if (listing == 0)
        {
            ThrowIfFailed(folder);
            yield break;
        }
        try
        {
            while (ReadName(listing, folder) is { } name)
            {
                if (name is not ("." or "..")) yield return name;
            }
        }
        finally
        {
            _ = closedir(listing);
        }
    }

    public static byte* ConvertToUnmanaged(string managed)
    {
        int capacity = managed.Length * MostBytesOfCharacter;
        byte* bytes = (byte*)NativeMemory.Alloc((nuint)capacity + 1);
        bytes[Encode(managed, new Span<byte>(bytes, capacity))] = 0;
        return bytes;
    }

    public static void Free(byte* unmanaged) => NativeMemory.Free(unmanaged);

    private static string? ReadName(nint listing, string folder)
    {
        byte* entry = readdir(listing);
        if (entry is not null) return Decode(MemoryMarshal.CreateReadOnlySpanFromNullTerminated(entry + NameOffset));
        ThrowIfFailed(folder);
        return null;
    }

    private static void ThrowIfFailed(string folder)
    {
        int error = Marshal.GetLastPInvokeError();
        if (error is 0 or NoEntry) return;
        throw new IOException($"cannot list {Printable(folder)}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    [LibraryImport("libc", SetLastError = true, StringMarshallingCustomType = typeof(FileNames))]
    private static partial nint opendir(string path);

    [LibraryImport("libc", SetLastError = true)]
    private static partial byte* readdir(nint listing);

    [LibraryImport("libc")]
    private static partial int closedir(nint listing);
}
