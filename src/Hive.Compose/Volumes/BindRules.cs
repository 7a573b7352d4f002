using System.Text.Unicode;

namespace Hive.Compose;

/// <summary>What a path of the user's machine becomes.</summary>
internal enum BindForm
{
    /// <summary>Nothing is mounted.</summary>
    Skip,

    /// <summary>The same path of the node.</summary>
    Node,

    /// <summary>Read-only files, which each apply renews.</summary>
    Files,

    /// <summary>The same for files that are too many for a Secret. They are pushed as an image.</summary>
    Layer,

    /// <summary>A claim that is filled once.</summary>
    Volume,
}

/// <summary>Decides what a bind mount becomes, because the user's files are not on the nodes.</summary>
internal sealed class BindRules(ComposeProject project, Remarks remarks)
{
    /// <summary>The annotation of an apply repeats the files in base64, and has at most 256 KiB.</summary>
    public const int MostFileBytes = 160 << 10;

    private const int MostFiles = 100;
    private const long MostBytesUnasked = 1L << 30;

    private static readonly string[] SystemFolders =
    [
        "/bin", "/boot", "/dev", "/etc", "/lib", "/lib64", "/proc", "/run", "/sbin", "/sys", "/usr",
        "/var/lib/docker", "/var/log", "/var/run",
    ];

    public static bool IsBelow(string path, string folder) =>
        path != folder && path.StartsWith(folder.TrimEnd('/') + "/", StringComparison.Ordinal);

    public static string Choice(string target, string form) => $"x-hive: {{mounts: {{{target}: {form}}}}}";

    /// <summary>Reads what the user has chosen for a target. Returns null if there is no choice.</summary>
    public static BindForm? ChosenBy(ServiceScope service, string target) =>
        service.Option("mounts")?[target]?.OneOf("node", "volume", "files", "skip") is { } word
            ? Enum.Parse<BindForm>(word, ignoreCase: true)
            : null;

    public BindForm Decide(ServiceScope service, Element mount)
    {
        string source = mount.Require("source").Text, target = mount.Require("target").Text;
        BindForm? chosen = ChosenBy(service, target);
        bool mayBeMissing = !(mount["bind"]?["create_host_path"]).IsOff();
        if (chosen is BindForm.Node or BindForm.Skip) return chosen.Value;

        PathKind kind = project.Files.KindOf(source);
        if (kind == PathKind.Missing && !mayBeMissing) throw mount.Mistake($"{source} does not exist");
        if (kind == PathKind.Special || (chosen is null && IsOfSystem(source, kind)))
        {
            return Ask(mount, $"{source} belongs to the machine, and a node has another one or none");
        }
        bool hasFiles = project.Files.List(source).Any();
        if (chosen == BindForm.Files && !hasFiles) throw mount.Mistake($"{source} has no files");
        if (chosen == BindForm.Files && !IsSmall(source)) return BindForm.Layer;
        if (chosen is not null) return chosen.Value;
        if (IsSmall(source) && IsConfiguration(service, mount, kind)) return BindForm.Files;
        if (IsLarge(source)) return Ask(mount, $"{source} has more than 1 GiB");
        bool isOnlyRead = mount["read_only"].IsOn() && !HasInnerMount(service, target);
        return hasFiles && isOnlyRead ? BindForm.Layer : BindForm.Volume;
    }

    private BindForm Ask(Element mount, string reason)
    {
        string example = Choice(mount.Require("target").Text, "node");
        remarks.Stop(mount, $"{reason}. Choose node (the node's path), volume (a copy) or skip, as in {example}");
        return BindForm.Skip;
    }

    private bool IsOfSystem(string source, PathKind kind)
    {
        if (source is "/etc/localtime" or "/etc/timezone" && kind == PathKind.File) return false;
        if (source.EndsWith(".sock", StringComparison.Ordinal) || source is "/" or "/var" or "/home" or "/tmp") return true;
        if (source == project.Folder || (project.Folder != "/" && IsBelow(source, project.Folder))) return false;
        return SystemFolders.Any(folder => source == folder || IsBelow(source, folder));
    }

    private bool IsSmall(string source)
    {
        ProjectFile[] files = [.. project.Files.List(source).Take(MostFiles + 1)];
        return files.Length is > 0 and <= MostFiles && files.All(file => file.IsRegular) && files.Sum(file => file.Bytes) <= MostFileBytes;
    }

    private bool IsLarge(string source)
    {
        long bytes = 0;
        foreach (ProjectFile file in project.Files.List(source))
        {
            bytes += file.Bytes;
            if (bytes > MostBytesUnasked) return true;
        }
        return false;
    }

    /// <summary>A mount point cannot be made in a read-only folder.</summary>
    private static bool HasInnerMount(ServiceScope service, string target) =>
        service.Source.ItemsOf("volumes").Any(other => IsBelow(other.Require("target").Text, target));

    /// <summary>Few users write <c>:ro</c>. A text file, or a folder at a place for settings, is taken as configuration too.</summary>
    private bool IsConfiguration(ServiceScope service, Element mount, PathKind kind)
    {
        string target = mount.Require("target").Text;
        if (HasInnerMount(service, target)) return false;
        if (mount["read_only"].IsOn() || IsBelow(target, "/etc")) return true;
        if (target.StartsWith("/docker-entrypoint", StringComparison.Ordinal)) return true;
        if (kind == PathKind.Folder) return false;
        byte[] content = project.Files.ReadBytes(mount.Require("source").Text);
        return content.Length > 0 && Utf8.IsValid(content) && !content.Contains((byte)0);
    }
}
