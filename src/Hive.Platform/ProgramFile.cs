using System.Diagnostics;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Hive.Platform;

/// <summary>
/// Writes a file that is to be executed. A child that another thread starts during the write inherits
/// the open file until its own exec. Until then, Linux refuses to run the file: "Text file busy".
/// </summary>
public static partial class ProgramFile
{
    private const int SetLease = 1024, ReadLease = 0, NoLease = 2, TryAgain = 11;
    private const UnixFileMode Executable = (UnixFileMode)0b111_101_101;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30), Pause = TimeSpan.FromMilliseconds(2);

    /// <summary>Replaces the file in one step. It can be run as soon as it has its name.</summary>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        string temporary = $"{path}.{Path.GetRandomFileName()}~";
        try
        {
            File.WriteAllBytes(temporary, content);
            File.SetUnixFileMode(temporary, Executable);
            AwaitLastWriter(temporary);
            WholeFiles.Place(temporary, path);
        }
        finally
        {
            File.Delete(temporary);
        }
    }

    /// <summary>Linux grants a read lease only if the file has no writer. A file system without leases is not waited for.</summary>
    private static void AwaitLastWriter(string path)
    {
        using SafeFileHandle file = File.OpenHandle(path, share: FileShare.ReadWrite);
        long began = Stopwatch.GetTimestamp();
        while (fcntl(file, SetLease, ReadLease) != 0)
        {
            if (Marshal.GetLastPInvokeError() != TryAgain || Stopwatch.GetElapsedTime(began) > Patience) return;
            Thread.Sleep(Pause);
        }
        _ = fcntl(file, SetLease, NoLease);
    }

    [LibraryImport("libc", SetLastError = true)]
    private static partial int fcntl(SafeFileHandle file, int command, int argument);
}
