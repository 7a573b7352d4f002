using System.Security.Cryptography;
using Hive.Platform;
using Hive.Upgrades;

namespace Hive.Features.Upgrades;

/// <summary>Receives the program of an upgrade.</summary>
public static class ProgramCopy
{
    private static readonly TimeSpan LongestSilence = TimeSpan.FromMinutes(1);

    public static string DigestOf(string path)
    {
        using FileStream file = SystemFile.Open(path);
        return DigestOf(file);
    }

    public static string DigestOf(Stream content) => Convert.ToHexStringLower(SHA256.HashData(content));

    /// <summary>Writes a new file that only its owner can read, and checks what it has written.</summary>
    /// <exception cref="IOException">The transfer has failed, or the file is not the program.</exception>
    public static async Task WriteAsync(Stream source, Executable program, string path, CancellationToken cancellation)
    {
        await using (FileStream file = PrivateFiles.Open(path, FileMode.CreateNew))
        {
            byte[] buffer = new byte[1 << 16];
            while (file.Position <= program.Bytes)
            {
                int count = await ReadAsync(source, buffer, cancellation);
                if (count == 0) break;
                await file.WriteAsync(buffer.AsMemory(0, count), cancellation);
            }
        }
        if (DigestOf(path) != program.Digest) throw new IOException("the program has arrived with another digest");
    }

    private static async Task<int> ReadAsync(Stream source, byte[] buffer, CancellationToken cancellation)
    {
        try
        {
            return await source.ReadAsync(buffer, cancellation).AsTask().WaitAsync(LongestSilence, cancellation);
        }
        catch (TimeoutException silence)
        {
            throw new IOException("the transfer of the program stands still", silence);
        }
    }
}
