namespace Hive.Testing;

/// <summary>
/// States what a test needs of the machine. If it is missing, the test fails for root, because
/// <c>./test</c> installs everything then. For other users the test is skipped.
/// </summary>
internal static class Needs
{
    /// <summary>The programs with which tests change the machine.</summary>
    private static readonly string[] ProgramsOfRoot =
        ["chown", "containerd", "dockerd", "ip", "losetup", "mount", "nft", "nsenter", "setpriv", "umount", "unshare"];

    /// <summary>Call this before a program is started.</summary>
    public static void Program(string name)
    {
        if (Poll.IsAsking) throw new InvalidOperationException($"a wait must not start {name} again and again; ask in this process");
        if (ProgramsOfRoot.Contains(name)) Root();
        Installed(name);
    }

    public static void Root()
    {
        if (!Environment.IsPrivilegedProcess) throw new UnmetNeedException("needs root");
    }

    /// <summary>Each of these is the name of a program on the PATH, or the absolute path of a file or folder.</summary>
    public static void Installed(params string[] names)
    {
        string[] folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        foreach (string name in names)
        {
            if (!folders.Any(folder => Path.Exists(Path.Combine(folder, name)))) throw new UnmetNeedException($"needs {name}");
        }
    }
}

internal sealed class UnmetNeedException(string need) : Exception(need);
