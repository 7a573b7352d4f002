using System.Globalization;
using System.Text;

namespace Hive.Platform;

/// <summary>The mounts that this process sees, as the kernel listed them at one moment.</summary>
internal sealed class MountTable
{
    private readonly Entry[] _entries;

    private MountTable(Entry[] entries) => _entries = entries;

    /// <param name="Root">The folder of the file system that is shown at <paramref name="Point"/>.</param>
    private sealed record Entry(int Id, int Parent, string Device, string Root, string Point, bool IsShared, bool IsSlave, bool IsNoExec);

    public static MountTable Read() => new([.. SystemFile.EachLine("/proc/self/mountinfo").Select(Parse)]);

    /// <summary>Mount points at and below a path, the outermost first.</summary>
    public IReadOnlyList<string> PointsBelow(string path) =>
        Locate(path) is (string real, _) ? PointsOf(entry => IsWithin(entry.Point, real)) : [];

    /// <summary>
    /// Like <see cref="PointsBelow"/>, and also at the other paths where bind mounts show the same
    /// folder. Shared mounts are copied to those, and each copy prevents the deletion of its mount point.
    /// </summary>
    public IReadOnlyList<string> PointsInAnyViewOf(string path)
    {
        if (Locate(path) is not (string real, int mount)) return [];
        Entry? own = _entries.FirstOrDefault(entry => entry.Id == mount);
        if (own is null) return PointsOf(entry => IsWithin(entry.Point, real));
        string inFileSystem = Moved(real, own.Point, own.Root);
        Dictionary<int, string> views = _entries
            .Where(entry => entry.Device == own.Device && entry.Root != inFileSystem && IsWithin(inFileSystem, entry.Root))
            .DistinctBy(entry => entry.Id).ToDictionary(entry => entry.Id, entry => Moved(inFileSystem, entry.Root, entry.Point));
        return PointsOf(entry => IsWithin(entry.Point, real)
            || (views.TryGetValue(entry.Parent, out string? view) && IsWithin(entry.Point, view)));
    }

    /// <summary>The folder of its file system that the mount at this point shows. Null if nothing is mounted there.</summary>
    public string? RootAt(string point) =>
        Locate(point) is (string real, _) ? _entries.LastOrDefault(entry => entry.Point == real)?.Root : null;

    public (bool Sends, bool Receives) PropagationOf(int mount) =>
        _entries.FirstOrDefault(entry => entry.Id == mount) is { } own ? (own.IsShared, own.IsShared || own.IsSlave) : default;

    public bool ForbidsPrograms(int mount) => _entries.Any(entry => entry.Id == mount && entry.IsNoExec);

    private string[] PointsOf(Func<Entry, bool> wanted) => [.. _entries.Where(wanted).Select(entry => entry.Point).OrderBy(p => p.Length)];

    /// <summary>The path as the kernel lists it, and the mount of its folder. Null if that folder is missing.</summary>
    private static (string Real, int Mount)? Locate(string path)
    {
        string full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)), folder = Path.GetDirectoryName(full) ?? "/";
        if (!Directory.Exists(folder)) return null;
        using DirectoryHandle parent = DirectoryHandle.Open(folder);
        return (Path.Combine(parent.RealPath, Path.GetFileName(full)), parent.MountId);
    }

    private static bool IsWithin(string path, string folder) =>
        path == folder || path.StartsWith(folder.TrimEnd('/') + "/", StringComparison.Ordinal);

    private static string Moved(string path, string from, string to) => Path.Join(to, path[from.Length..].TrimStart('/'));

    private static Entry Parse(string line)
    {
        string[] fields = line.Split(' ');
        return new Entry(int.Parse(fields[0], CultureInfo.InvariantCulture), int.Parse(fields[1], CultureInfo.InvariantCulture),
            fields[2], Unescape(fields[3]), Unescape(fields[4]), Has("shared:"), Has("master:"), fields[5].Split(',').Contains("noexec"));

        bool Has(string tag) => fields.Skip(6).TakeWhile(field => field != "-").Any(f => f.StartsWith(tag, StringComparison.Ordinal));
    }

    /// <summary>The kernel writes blanks, tabs, line breaks and backslashes as three octal digits.</summary>
    private static string Unescape(string text)
    {
        if (!text.Contains('\\', StringComparison.Ordinal)) return text;
        var plain = new StringBuilder(text.Length);
        for (int at = 0; at < text.Length; at++)
        {
            if (text[at] != '\\' || at + 3 >= text.Length)
            {
                plain.Append(text[at]);
                continue;
            }
            plain.Append((char)Convert.ToInt32(text.Substring(at + 1, 3), 8));
            at += 3;
        }
        return plain.ToString();
    }
}
