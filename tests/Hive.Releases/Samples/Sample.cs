using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Hive.TestKit;
using SharpCompress.Compressors.Xz;

namespace Hive.Releases.Samples;

/// <summary>The layout of a file in <c>stored</c>: what one program wrote to disk, and what it answered.</summary>
internal static class Sample
{
    public const string Queen = "queen-1", Drone = "drone-1", Snapshot = "backup.snap", Archive = "archive", AnswersFile = "answers.json";

    /// <summary>Has only the copy of a volume with a standby, if the program had that class.</summary>
    public const string SecondDrone = "drone-2";

    /// <summary>The folder with a backup, if the program had backups.</summary>
    public const string Repository = "repository";

    /// <summary>Names a stored revision in the middle of the archive's log.</summary>
    public const string InLog = "in the log";

    private const string Extension = ".tar.xz";

    /// <summary>
    /// Certificates expire. The other files belong to containers that have ended, and contain the
    /// mounts and host names of the machine that made the sample.
    /// </summary>
    private static readonly string[] LeftOut = ["pki/*.crt", "pki/*.key", "cell.spec", "upper/etc"];

    private static readonly string Folder = Path.Combine(Programs.Project, "stored");

    private static readonly ConcurrentDictionary<string, byte[]> Decompressed = new(StringComparer.Ordinal);

    /// <summary>The cluster's name is part of its id, so every sample is opened with these settings.</summary>
    private static JsonObject Settings => new() { ["name"] = "sample", ["serviceRange"] = "10.99.0.0/16", ["snapshotEntries"] = 400 };

    public static IEnumerable<string> Names =>
        Directory.EnumerateFiles(Folder, "*" + Extension).Select(file => Path.GetFileName(file)[..^Extension.Length]).Order();

    public static bool IsFreeName(string name) =>
        name.Length > 0 && name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-') && !Names.Contains(name);

    /// <summary>A cluster of one queen with new certificates. Nothing runs yet.</summary>
    public static Task<TestCluster> CreateClusterAsync(string program, Func<string[], Task<ToolResult>>? run = null, int drones = 1) =>
        TestCluster.CreateAsync(program, Settings, queens: 1, drones, run: run);

    /// <returns>The path of the file.</returns>
    public static async Task<string> PackAsync(TestCluster cluster, string name)
    {
        string file = Path.Combine(Folder, name + Extension);
        string[] optional = [.. ((string[])[Repository, SecondDrone]).Where(part => Directory.Exists(Path.Combine(cluster.Folder, part)))];
        (await Tool.RunAsync("tar", ["-cJSf", file, "--sort=name", "--numeric-owner", .. LeftOut.Select(name => "--exclude=" + name),
            "-C", cluster.Folder, AnswersFile, Queen, Drone, Snapshot, Archive, "pki", .. optional])).Must();
        return file;
    }

    /// <summary>Puts the files of a sample into the folder of a cluster that has never run.</summary>
    /// <returns>The stored answers.</returns>
    public static async Task<JsonNode> UnpackAsync(string name, TestCluster cluster)
    {
        // A release that did not encrypt Secrets has left no such file.
        File.Delete(Path.Combine(cluster.Pki, "secrets.keys"));
        string tar = Path.Combine(cluster.Folder, "sample.tar");
        await File.WriteAllBytesAsync(tar, Decompressed.GetOrAdd(name, Decompress));
        (await Tool.RunAsync("tar", ["-xf", tar, "--no-same-owner", "-C", cluster.Folder])).Must();
        // The work folders of overlays have no rights at all, so only root could delete them.
        string[] drones = Directory.GetDirectories(cluster.Folder, "drone-*");
        if (!Environment.IsPrivilegedProcess) (await Tool.RunAsync("chmod", ["-R", "u+rwX", .. drones])).Must();
        RedirectLinks(Path.Combine(cluster.Folder, Drone));
        return JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(cluster.Folder, AnswersFile)))!;
    }

    /// <summary>A drone's links to its volumes name its own folder, which was another one when the sample was made.</summary>
    private static void RedirectLinks(string drone)
    {
        const string Own = $"/{Drone}/";
        string pods = Path.Combine(drone, "pods");
        string[] homes = Directory.Exists(pods) ? Directory.GetDirectories(pods) : [];
        IEnumerable<string> ofPods = homes.Select(home => Path.Combine(home, "volumes"));
        IEnumerable<string> folders = ofPods.Append(Path.Combine(drone, "claims")).Where(Directory.Exists);
        foreach (FileSystemInfo entry in folders.SelectMany(folder => new DirectoryInfo(folder).GetFileSystemInfos()))
        {
            if (entry.LinkTarget?.Split(Own) is not [_, var inside]) continue;
            File.Delete(entry.FullName);
            File.CreateSymbolicLink(entry.FullName, Path.Combine(drone, inside));
        }
    }

    private static byte[] Decompress(string name)
    {
        using FileStream packed = File.OpenRead(Path.Combine(Folder, name + Extension));
        using var xz = new XZStream(packed);
        using var tar = new MemoryStream();
        xz.CopyTo(tar);
        return tar.ToArray();
    }
}
