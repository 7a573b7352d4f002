using System.Security.Cryptography;
using System.Text;
using Hive.Compose;
using Hive.Platform;

namespace Hive.Commands.Applying;

/// <summary>Gives the translation of a Compose file the files of this machine.</summary>
internal sealed class LocalProjectFiles : IProjectFiles
{
    /// <summary>A file may be a pipe, which can be read only once.</summary>
    private readonly Dictionary<string, UserText> _texts = [];

    /// <summary>All translations of one command must name the same content.</summary>
    private readonly Dictionary<string, string> _digests = [];

    public PathKind KindOf(string path) => HostCalls.TypeOf(path) switch
    {
        UnixFileType.None => Missing(path),
        UnixFileType.Regular => PathKind.File,
        UnixFileType.Directory => PathKind.Folder,
        _ => PathKind.Special,
    };

    public UserText ReadText(string path) => _texts.TryGetValue(path, out UserText known) ? known : _texts[path] = UserFile.Read(path);

    public string DigestOf(string path) => _digests.TryGetValue(path, out string? known) ? known : _digests[path] = Hash(path);

    public byte[] ReadBytes(string path) => UserFile.ReadBytes(path);

    public IEnumerable<ProjectFile> List(string path) => KindOf(path) switch
    {
        PathKind.File => [Describe(path)],
        PathKind.Folder => Directory.GetFileSystemEntries(path).SelectMany(ListEntry),
        _ => [],
    };

    /// <summary>Follows links to their end.</summary>
    public static string Resolve(string path) => File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName ?? path;

    /// <summary>Throws if a folder on the way is closed to the user. Data behind it must not be taken for missing.</summary>
    private static PathKind Missing(string path)
    {
        try
        {
            File.GetUnixFileMode(path);
            return PathKind.Special;
        }
        catch (IOException absent) when (absent is FileNotFoundException or DirectoryNotFoundException)
        {
            return PathKind.Missing;
        }
    }

    private string Hash(string path)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (ProjectFile file in List(path).OrderBy(file => file.Path, StringComparer.Ordinal))
        {
            // The rights to write depend on the umask of the checkout.
            UnixFileMode mode = file.Mode & ~(UnixFileMode.GroupWrite | UnixFileMode.OtherWrite);
            string content = file.IsRegular ? HashContent(file.Path) : new FileInfo(file.Path).LinkTarget ?? "";
            hash.AppendData(Encoding.UTF8.GetBytes($"{Path.GetRelativePath(path, file.Path)}\0{(int)mode}\0{content}\0"));
        }
        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    private static string HashContent(string file)
    {
        using FileStream content = UserFile.Open(file);
        return Convert.ToHexStringLower(SHA256.HashData(content));
    }

    private static ProjectFile Describe(string path)
    {
        var file = new FileInfo(Resolve(path));
        return new ProjectFile(path, file.Length, file.UnixFileMode);
    }

    /// <summary>A link inside a folder is not followed, because it may lead to files that the container would not see.</summary>
    private IEnumerable<ProjectFile> ListEntry(string path)
    {
        var other = new ProjectFile(path, 0, UnixFileMode.None, IsRegular: false);
        return new FileInfo(path).LinkTarget is null ? List(path).DefaultIfEmpty(other) : [other];
    }
}
