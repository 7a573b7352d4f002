namespace Hive.Compose;

public enum PathKind { Missing, File, Folder, Special }

/// <summary>A file at or below a mounted path.</summary>
/// <param name="Path">Absolute.</param>
/// <param name="IsRegular">False for a link, a socket, a device or an empty folder.</param>
public sealed record ProjectFile(string Path, long Bytes, UnixFileMode Mode, bool IsRegular = true);

/// <summary>The files of the user's machine. All paths are absolute.</summary>
public interface IProjectFiles
{
    PathKind KindOf(string path);

    UserText ReadText(string path);

    byte[] ReadBytes(string path);

    /// <summary>A SHA-256 in hex of the names, modes and contents at or below a path. It is the same in every checkout.</summary>
    string DigestOf(string path);

    /// <summary>Lists the file itself, or all that a folder holds. The caller may stop early.</summary>
    IEnumerable<ProjectFile> List(string path);
}
