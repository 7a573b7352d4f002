using Hive.Platform;

namespace Hive.Drone.Shell;

/// <summary>Searches a container's writable layer for data, and a claim for files. It reads a bounded number of names.</summary>
internal static class UnsavedFiles
{
    private const int MostNames = 20_000;

    /// <summary>Programs fill these folders with files that they can make again.</summary>
    private static readonly string[] Remade =
    [
        "tmp", "temp", "log", "logs", "run", "etc", "bin", "sbin", "include", "man", "doc", "dist", "build", "obj", "target", "pkg",
        "vendor", "venv", ".venv", "node_modules", "site-packages", "dist-packages", ".npm", ".m2", ".gradle", ".nuget", ".next",
    ];

    /// <summary>Package managers write here.</summary>
    private static readonly string[] OfSystem = ["/lib", "/usr/lib", "/usr/libexec", "/var/lib/apt", "/var/lib/dpkg", "/var/lib/rpm"];

    /// <summary>Returns the deepest folder that holds nine tenths of a layer's largest tree of data, and its bytes.</summary>
    public static (string Folder, long Bytes) FindLargest(string layer)
    {
        var sizes = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach ((string path, long bytes) in FilesIn(layer, MayHoldData))
        {
            for (string folder = ParentOf(path); folder.Length > 0; folder = ParentOf(folder))
            {
                sizes[folder] = sizes.GetValueOrDefault(folder) + bytes;
            }
        }
        if (sizes.Count == 0) return ("", 0);
        long most = sizes.Values.Max();
        (string largest, long size) = sizes.Where(one => one.Value * 10 >= most * 9).MaxBy(one => one.Key.Length);
        return (largest, size);
    }

    /// <summary>Folders do not count, because a runtime makes them as places for other mounts.</summary>
    public static bool IsEmpty(string volume) => !FilesIn(volume, _ => true).Any();

    private static string ParentOf(string path) => path[..path.LastIndexOf('/')];

    private static bool MayHoldData(string path)
    {
        string name = Path.GetFileName(path);
        bool isLog = name.EndsWith(".log", StringComparison.Ordinal);
        return !isLog && !Remade.Contains(name) && !OfSystem.Contains(path) && !name.Contains("cache", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Each folder is opened below the top, because the container may replace it by a link meanwhile.</summary>
    private static IEnumerable<(string Path, long Bytes)> FilesIn(string top, Func<string, bool> counts)
    {
        using var root = DirectoryHandle.Open(top);
        var folders = new Queue<string>([""]);
        int names = 0;
        while (folders.TryDequeue(out string? folder))
        {
            using DirectoryHandle opened = root.OpenDirectory($".{folder}");
            foreach (string entry in Directory.EnumerateFileSystemEntries(opened.Path))
            {
                if (++names > MostNames) yield break;
                string path = $"{folder}/{Path.GetFileName(entry)}";
                if (!counts(path) || DiskCalls.FactsOf(entry) is not { } file) continue;
                if (file.IsFolder) folders.Enqueue(path);
                else yield return (path, file.Bytes);
            }
        }
    }
}
