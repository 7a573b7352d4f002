namespace Hive.Platform;

/// <summary>The type, owner and permission bits of a file.</summary>
public readonly record struct FileRights(UnixFileType Type, uint Owner, uint Group, int Mode)
{
    private const int PermissionBits = 0xFFF;

    /// <summary>Follows links. Returns null if there is no such file.</summary>
    public static FileRights? Of(string path) =>
        FileStatus.OfTarget(path) is { } file ? new FileRights(file.Type, file.User, file.Group, file.Mode & PermissionBits) : null;
}
