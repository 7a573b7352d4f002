namespace Hive.Testing;

/// <summary>
/// States what a test needs beyond the SDK. The quick run leaves such a test out, whatever the
/// machine has. Other runs skip it if the machine lacks the need.
/// </summary>
public static class Needs
{
    /// <summary>The programs with which tests change the machine.</summary>
    private static readonly string[] ProgramsOfRoot =
        ["chown", "containerd", "dockerd", "ip", "losetup", "mount", "nft", "nsenter", "setpriv", "umount", "unshare"];

    /// <summary>The SDK, and what the smallest installation of a distribution has.</summary>
    private static readonly string[] BasePrograms = ["dotnet", "bash", "sh", "chmod", "sleep", "tar"];

    /// <summary>Call this before a program is started.</summary>
    public static void Program(string name)
    {
        if (Poll.IsAsking) throw new InvalidOperationException($"a wait must not start {name} again and again; ask in this process");
        if (BasePrograms.Contains(name)) return;
        if (name == TestRun.Hive)
        {
            if (TestRun.Class is not { IsInQuickRun: true }) FullRun("start clusters or the command line");
            OwnMachineIfRoot();
            return;
        }
        if (TestRun.IsQuick && TestRun.Class is { IsInQuickRun: true })
        {
            throw new InvalidOperationException($"the quick run would lose this test by {name}. If that is meant, state its needs first");
        }
        if (ProgramsOfRoot.Contains(name)) Root();
        Installed(name);
    }

    public static void Root()
    {
        FullRun("need root");
        if (!Environment.IsPrivilegedProcess) throw new UnmetNeedException("needs root");
        OwnMachineIfRoot();
    }

    /// <summary>Call this before a drone starts. As root, it would change the developer's own network, mounts and control groups.</summary>
    public static void OwnMachineIfRoot()
    {
        if (!Environment.IsPrivilegedProcess || !TestRun.IsPlain || TestRun.Class is null) return;
        throw new UnmetNeedException("would change this machine as root; run `tests/isolated dotnet test ...`");
    }

    /// <summary>Each of these is the name of a program on the PATH, or the absolute path of a file or folder.</summary>
    public static void Installed(params string[] names)
    {
        FullRun("need other programs, such as kubectl, etcd, restic or a container engine");
        string[] folders = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(':');
        foreach (string name in names)
        {
            if (!folders.Any(folder => Path.Exists(Path.Combine(folder, name)))) throw new UnmetNeedException($"needs {name}");
        }
    }

    /// <param name="because">Continues the words "these tests".</param>
    private static void FullRun(string because)
    {
        if (TestRun.IsQuick) throw new UnmetNeedException(TestRun.OnlyInFull + because);
    }
}

public sealed class UnmetNeedException(string need) : Exception(need);
