using System.Globalization;
using System.Text;
using Hive.Images.Layers;
using Hive.Platform;

namespace Hive.Drone.Runtimes.Process.Cells;

/// <summary>
/// Writes the input of the cell's shim: NUL-terminated fields, each a key followed by its values
/// (see Cell/cell.c, read_spec).
/// </summary>
internal sealed class CellSpec
{
    private const int ResourceData = 2, NanosecondsOfTick = 100;
    private readonly StringBuilder _text = new();

    /// <summary>What the shim does for every container: its log, its exit code, attached clients and deadlines.</summary>
    public static CellSpec Supervising(ProcessPaths paths, ContainerId id, ContainerSpec spec)
    {
        string directory = paths.Container(id);
        var cell = new CellSpec();
        cell.Add("log", Path.Combine(directory, "log")).Add("logmax", DroneLimits.LogFileBytes.ToString(CultureInfo.InvariantCulture));
        cell.Add("exit", paths.Exit(id)).Add("state", Path.Combine(directory, "state"));
        cell.Add("attach", paths.Attach(id));
        if (spec.Stdin) cell.Add("stdin", spec.StdinOnce ? "once" : "");
        if (spec.Tty) cell.Add("tty", "");
        if (spec.DeadlineFile is { } deadline) cell.Add("deadline", deadline);
        if (spec.StartBefore is { } end) cell.Add("startbefore", (end.Ticks * NanosecondsOfTick).ToString(CultureInfo.InvariantCulture));
        return cell;
    }

    public CellSpec Add(string key, params ReadOnlySpan<string> values)
    {
        _text.Append(key).Append('\0');
        // Linux does not allow a NUL in an argument or variable. Here it would end a field early.
        foreach (string value in values) _text.Append(value.Replace("\0", "", StringComparison.Ordinal)).Append('\0');
        return this;
    }

    /// <summary>Limits the memory of each process. Used if control groups are not available.</summary>
    public void LimitMemory(long bytes) => Add("rlimit", ResourceData.ToString(CultureInfo.InvariantCulture),
        bytes.ToString(CultureInfo.InvariantCulture));

    /// <summary>
    /// Gives the container its own root: a private layer over the image, the kernel's file systems,
    /// then the mounts, shorter paths first.
    /// </summary>
    public void Root(string directory, ProcessImage image, IEnumerable<MountSpec> mounts)
    {
        foreach (string part in new[] { "upper", "work", "merged" }) Directory.CreateDirectory(Path.Combine(directory, part));
        Add("merged", Path.Combine(directory, "merged"));
        Add("overlay", $"lowerdir={image.Root},upperdir={directory}/upper,workdir={directory}/work{Overlay.Marks}");
        foreach (string kernel in new[] { "/proc", "/sys", "/dev" }) Add("bind", kernel, kernel, "d");
        // These are optional, because the machine's mounts can be removed before the container starts.
        foreach (MountSpec mount in image.IsHost ? HostMounts() : []) Add("bind", mount.Source, mount.Target, "do");
        var binds = new List<MountSpec>();
        if (!image.IsHost && File.Exists("/etc/resolv.conf")) binds.Add(new MountSpec("/etc/resolv.conf", "/etc/resolv.conf", true, false));
        binds.AddRange(mounts.Select(m => m with { Target = InRoot(image.Root, m.Target) }).OrderBy(m => m.Target.Length)
            .ThenBy(m => m.Target, StringComparer.Ordinal));
        foreach (MountSpec bind in binds) Add("bind", bind.Source, bind.Target, (bind.IsDirectory ? "d" : "") + (bind.ReadOnly ? "r" : ""));
    }

    /// <summary>
    /// Resolves a path with the image's own links, inside the image. For example, the link
    /// <c>/var/run</c> must not lead a mount to the machine's <c>/run</c>.
    /// </summary>
    internal static string InRoot(string root, string path)
    {
        const int maxLinks = 40;
        var left = new Stack<string>(path.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse());
        string at = "";
        int links = 0;
        while (left.TryPop(out string? part))
        {
            if (part == ".") continue;
            if (part == "..")
            {
                at = at[..Math.Max(0, at.LastIndexOf('/'))];
                continue;
            }
            string? target = links < maxLinks ? new FileInfo($"{root.TrimEnd('/')}{at}/{part}").LinkTarget : null;
            if (target is null)
            {
                at += "/" + part;
                continue;
            }
            links++;
            if (target.StartsWith('/')) at = "";
            foreach (string step in target.Split('/', StringSplitOptions.RemoveEmptyEntries).Reverse()) left.Push(step);
        }
        return at.Length == 0 ? "/" : at;
    }

    public void WriteTo(string path)
    {
        File.WriteAllText(path, _text.ToString());
        // The file contains the environment, which may include secrets.
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    /// <summary>
    /// File systems mounted below the machine's root. An overlay of the root does not include them.
    /// </summary>
    private static List<MountSpec> HostMounts()
    {
        var mounts = new List<MountSpec>();
        foreach (string line in SystemFile.EachLine("/proc/self/mountinfo"))
        {
            string[] fields = line.Split(' ');
            if (fields.Length < 5) continue;
            string point = fields[4];
            if (point == "/" || point.Contains('\\', StringComparison.Ordinal) || Below(point, "/proc") || Below(point, "/sys")
                || Below(point, "/dev"))
            {
                continue;
            }
            if (fields.Contains("overlay") || mounts.Any(m => Below(point, m.Target))) continue;
            if (Directory.Exists(point)) mounts.Add(new MountSpec(point, point, false, true));
        }
        return mounts;
    }

    private static bool Below(string path, string parent) => path == parent || path.StartsWith(parent + "/", StringComparison.Ordinal);
}
