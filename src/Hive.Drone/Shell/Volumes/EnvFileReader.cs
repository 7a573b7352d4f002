using System.Text;
using Hive.Drone.Variables;
using Hive.Objects;
using Hive.Platform;
using Microsoft.Win32.SafeHandles;

namespace Hive.Drone.Shell;

/// <summary>Reads the file of a <c>fileKeyRef</c>. A container has written it, so it may be a link, a pipe, or huge.</summary>
internal static class EnvFileReader
{
    private const int LargestFile = 1 << 20;

    /// <param name="volume">The volume's folder on this machine.</param>
    public static FileValue Read(string volume, FileKeySelector selector)
    {
        try
        {
            using var root = DirectoryHandle.Open(volume);
            using SafeFileHandle found = root.Resolve(selector.Path.TrimStart('/'));
            return Parse(DirectoryHandle.PathOf(found), selector.Key);
        }
        catch (FileNotFoundException)
        {
            return new FileValue(null, selector.Optional == true ? null : "it does not exist");
        }
        catch (IOException failure)
        {
            return new FileValue(null, failure.Message);
        }
    }

    private static FileValue Parse(string path, string key)
    {
        if (HostCalls.TypeOf(path) != UnixFileType.Regular) return new FileValue(null, "it is no regular file");
        using FileStream file = SystemFile.Open(path);
        long size = file.Length;
        if (size > LargestFile) return new FileValue(null, $"it has more than {LargestFile} bytes");
        byte[] bytes = new byte[size];
        file.ReadExactly(bytes);
        return EnvFile.Find(Encoding.UTF8.GetString(bytes), key);
    }
}
