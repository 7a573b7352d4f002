namespace Hive.Platform;

/// <summary>The user namespace of this process.</summary>
public static class UserNamespace
{
    private const string Map = "/proc/self/uid_map";

    /// <summary>True in an unprivileged system container, whose root is an ordinary user of the kernel.</summary>
    public static bool IsNested { get; } = File.Exists(Map)
        && SystemFile.ReadText(Map).Trim().Split(' ', StringSplitOptions.RemoveEmptyEntries) is not ["0", "0", "4294967295"];
}
