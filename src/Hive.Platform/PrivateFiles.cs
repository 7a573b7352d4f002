namespace Hive.Platform;

/// <summary>
/// Files and folders that only their owner can read. A cluster's state, backups and archives
/// contain every Secret. So their permissions must not depend on the umask of the user who started
/// Hive.
/// </summary>
public static class PrivateFiles
{
    /// <summary>0600.</summary>
    public const UnixFileMode OwnerFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>0700.</summary>
    public const UnixFileMode OwnerFolder = OwnerFile | UnixFileMode.UserExecute;

    /// <summary>Creates a folder and its parents. Corrects the mode of an existing one.</summary>
    public static void CreateFolder(string path)
    {
        WholeFiles.CreateFolder(path, OwnerFolder);
        Correct(path, OwnerFolder);
    }

    /// <summary>Opens a file. A new or replaced file is private before any content is written.</summary>
    public static FileStream Open(string path, FileMode mode, FileShare share = FileShare.Read)
    {
        var file = new FileStream(path, new FileStreamOptions
        {
            Mode = mode,
            Access = FileAccess.ReadWrite,
            Share = share,
            UnixCreateMode = OwnerFile,
        });
        // The mode above applies only to new files. A replaced file keeps its old mode.
        if (File.GetUnixFileMode(file.SafeFileHandle) != OwnerFile) File.SetUnixFileMode(file.SafeFileHandle, OwnerFile);
        return file;
    }

    /// <summary>Corrects the mode of a folder and everything in it. Does not follow symbolic links.</summary>
    public static void Restrict(string folder)
    {
        Correct(folder, OwnerFolder);
        var everything = new EnumerationOptions { RecurseSubdirectories = true, AttributesToSkip = FileAttributes.ReparsePoint };
        foreach (string below in Directory.EnumerateDirectories(folder, "*", everything)) Correct(below, OwnerFolder);
        foreach (string file in Directory.EnumerateFiles(folder, "*", everything)) Correct(file, OwnerFile);
    }

    private static void Correct(string path, UnixFileMode mode)
    {
        if (File.GetUnixFileMode(path) != mode) File.SetUnixFileMode(path, mode);
    }
}
