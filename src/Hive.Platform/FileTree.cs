namespace Hive.Platform;

/// <summary>
/// Deletes folders with their content, by <see cref="DirectoryHandle.Delete(string)"/>. The framework's
/// recursive deletion must not be used, because it enters mounts.
/// </summary>
public static class FileTree
{
    /// <summary>Deletes a file, a link or a folder, if it exists. Follows links only on the way to it.</summary>
    /// <exception cref="MountsKeptException">Something is mounted at or below the path.</exception>
    public static void Delete(string path)
    {
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        string folder = Path.GetDirectoryName(full) ?? throw new IOException("the root folder cannot be deleted");
        if (HostCalls.TypeOf(folder) != UnixFileType.Directory) return;
        using DirectoryHandle parent = DirectoryHandle.Open(folder);
        parent.Delete(Path.GetFileName(full));
    }

    /// <summary>
    /// Deletes a folder that the user chose for Hive's data. If the user made it a link or mounted a
    /// disk there, it is only emptied, so that new data goes to the same place.
    /// </summary>
    /// <returns>False if the empty folder was kept.</returns>
    /// <exception cref="MountsKeptException">Something is mounted below the folder.</exception>
    public static bool DeleteDataFolder(string path)
    {
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (!Directory.Exists(full)) return true;
        using (DirectoryHandle folder = DirectoryHandle.Open(full)) folder.Empty();
        if (new FileInfo(full).LinkTarget is not null || Mounts.Below(full).Count > 0) return false;
        Delete(full);
        return true;
    }
}
