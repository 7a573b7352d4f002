using System.Text;
using Hive.Platform;

namespace Hive.Drone.Runtimes;

/// <summary>
/// The file for a container's termination message, mounted at the path that the pod specifies.
/// </summary>
internal static class TerminationMessageFile
{
    public const string FileName = "termination-log";

    public static string Read(string? path)
    {
        // The file of a finished pod is gone, and an exception for each of them would slow every listing.
        if (!File.Exists(path)) return "";
        try
        {
            using FileStream file = SystemFile.Open(path);
            byte[] bytes = new byte[DroneLimits.TerminationMessageBytes];
            if (file.Length > bytes.Length) file.Seek(-bytes.Length, SeekOrigin.End);
            int read = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return Encoding.UTF8.GetString(bytes, 0, read);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
