using System.Runtime.InteropServices;

namespace Hive.Platform;

/// <summary>The heap of the C library, which OpenSSL uses.</summary>
public static partial class NativeHeap
{
    /// <summary>
    /// Gives its free pages back to the system. Otherwise glibc keeps the peak of each thread's arena,
    /// and the peaks add up over hours.
    /// </summary>
    public static void Trim()
    {
        try
        {
            _ = MallocTrim(0);
        }
        catch (EntryPointNotFoundException)
        {
            // Only glibc has this function, and these arenas.
        }
    }

    [LibraryImport("libc", EntryPoint = "malloc_trim")]
    private static partial int MallocTrim(nuint spare);
}
