namespace Hive.Jepsen.Members;

/// <summary>The files of one queen. Change them only while its process is stopped.</summary>
/// <param name="Folder">The data folder.</param>
/// <param name="FoundingMark">The file outside the folder that shows that the queen has run before.</param>
public sealed record QueenFiles(string Folder, string FoundingMark)
{
    /// <summary>The folder to which a queen moves files that it cannot use. It never reads them again.</summary>
    private const string SetAside = "set-aside";

    /// <summary>The newest membership that the queen has seen. It lies beside the mark.</summary>
    public string Roster => Path.ChangeExtension(FoundingMark, ".members");

    /// <summary>Every file that the queen uses, sorted by path.</summary>
    public string[] All() => Directory.Exists(Folder)
        ? [.. Directory.EnumerateFiles(Folder, "*", SearchOption.AllDirectories)
            .Where(file => Path.GetRelativePath(Folder, file).Split('/')[0] is not (SetAside or SmallDisk.BallastName))
            .Order(StringComparer.Ordinal)]
        : [];

    /// <summary>Keeps the folder itself, because it may be the root of its own file system.</summary>
    public void Empty()
    {
        var data = new DirectoryInfo(Folder);
        if (!data.Exists) return;
        foreach (FileInfo file in data.EnumerateFiles()) file.Delete();
        foreach (DirectoryInfo below in data.EnumerateDirectories()) below.Delete(recursive: true);
    }

    /// <summary>Copies the files into another folder.</summary>
    public void CopyTo(string other)
    {
        foreach (string file in All())
        {
            string copy = Path.Combine(other, Path.GetRelativePath(Folder, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }

    /// <summary>The files of the queen with this name in a cluster's data folder.</summary>
    public static QueenFiles Of(string data, string name) => new(Path.Combine(data, name), Path.Combine(data, "pki", name + ".founded"));
}
