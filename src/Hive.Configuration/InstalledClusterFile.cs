using Hive.Platform;

namespace Hive.Configuration;

/// <summary>
/// Keeps one cluster file on an installed machine. A join writes its file into the state folder, and the
/// installation leaves a link in its place. Earlier releases left a copy there, which no service reads.
/// </summary>
internal sealed record InstalledClusterFile(string File, string StateFolder)
{
    public static InstalledClusterFile OfThisMachine { get; } = new(InstalledPaths.ClusterFile, InstalledPaths.StateFolder);

    /// <summary>Where a join writes its file.</summary>
    public string Joined => Path.Combine(StateFolder, "cluster.json");

    public bool IsLinked => new FileInfo(Joined).LinkTarget == File;

    /// <summary>Returns the installed file for the path of the link, so that a write does not replace the link.</summary>
    public string Follow(string file) => file == Joined && IsLinked ? File : file;

    /// <summary>Returns the file that describes the cluster in a data folder.</summary>
    public string OfFolder(string folder) =>
        folder == StateFolder && System.IO.File.Exists(File) ? File : Path.Combine(folder, "cluster.json");

    /// <summary>Replaces the joined file by a link. Call this once the installed file has its content.</summary>
    public void LinkJoined()
    {
        string link = Joined + WholeFiles.Unfinished;
        System.IO.File.Delete(link);
        System.IO.File.CreateSymbolicLink(link, File);
        WholeFiles.Rename(link, Joined);
    }
}
