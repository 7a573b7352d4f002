using System.Formats.Tar;
using System.Reflection;
using System.Runtime.InteropServices;

namespace Hive.Drone.Runtimes;

/// <summary>
/// Images that are part of Hive, so that a machine without a network can run a first pod: the
/// sandbox's pause program and the sample server. Both use the cell, a static program of a few
/// kilobytes (Cell/cell.c) that is embedded in this assembly.
/// </summary>
public static class BuiltInImages
{
    /// <summary>
    /// Answers HTTP GET with the name of its pod. Uses the variables PORT (default 8080), POD_IP
    /// (default: all addresses), and POD_NAME or HOSTNAME.
    /// </summary>
    public const string SampleWeb = "hive.io/sample-web:1";

    /// <summary>The image of pod sandboxes.</summary>
    public const string Pause = "hive.io/pause:1";

    /// <summary>The image of the <see cref="TrialPod"/>.</summary>
    internal const string Trial = "hive.io/trial:1";

    /// <summary>Brings the program that fills an empty volume from another image.</summary>
    internal const string Fill = "hive.io/fill:1";

    /// <summary>For the process runtime: the host's file system, with a private layer for changes.</summary>
    public const string Host = Objects.Confinement.HostImage;

    /// <summary>Path of the cell inside the images.</summary>
    public const string CellPath = "/hive-cell";

    /// <summary>The cell's arguments for a built-in image. Null for other images.</summary>
    public static string? AppletOf(string reference) => reference switch
    {
        SampleWeb => "sample-web",
        Pause => "pause",
        Trial => "trial",
        Fill => "fill",
        _ => null,
    };

    /// <summary>The folders that an image has for its applet, parents first.</summary>
    internal static IEnumerable<(string Name, UnixFileMode Mode)> FoldersOf(string applet)
    {
        string[] usual = ["etc/", "tmp/", "proc/", "sys/", "dev/"];
        string[] deleted = applet == AppletOf(Trial) ? ["trial/", "trial/folder/", "trial/folder/inner/"] : [];
        foreach (string name in usual) yield return (name, (UnixFileMode)0b111_101_101);
        foreach (string name in deleted) yield return (name, (UnixFileMode)0b111_111_111);
    }

    /// <summary>The cell for this processor.</summary>
    /// <exception cref="PlatformNotSupportedException">There is none for this processor.</exception>
    public static byte[] Cell()
    {
        string architecture = RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant();
        using Stream? stream = Assembly.GetExecutingAssembly().GetManifestResourceStream($"Hive.Drone.Cell.cell-{architecture}.elf")
            ?? throw new PlatformNotSupportedException(
                $"the built-in program does not exist for {architecture}: build it with src/Hive.Drone/Cell/build.sh on such a machine");
        byte[] bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }

    /// <summary>
    /// Writes the cell to a file that can be executed. Does not replace an identical file, because
    /// it may be running.
    /// </summary>
    public static string Unpack(string directory)
    {
        Directory.CreateDirectory(directory);
        byte[] cell = Cell();
        string name = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(cell))[..12];
        string path = Path.Combine(directory, $"hive-cell-{name}");
        if (!File.Exists(path) || new FileInfo(path).Length != cell.Length) Platform.ProgramFile.Write(path, cell);
        return path;
    }

    /// <summary>A root file system that contains only the cell, as a tar archive.</summary>
    public static byte[] RootTar(string applet = "")
    {
        using var output = new MemoryStream();
        using (var tar = new TarWriter(output, TarEntryFormat.Ustar, leaveOpen: true))
        {
            foreach ((string directory, UnixFileMode mode) in FoldersOf(applet))
            {
                tar.WriteEntry(new UstarTarEntry(TarEntryType.Directory, directory)
                {
                    Mode = mode,
                    ModificationTime = DateTimeOffset.UnixEpoch,
                });
            }
            using var cell = new MemoryStream(Cell());
            tar.WriteEntry(new UstarTarEntry(TarEntryType.RegularFile, CellPath[1..])
            {
                Mode = (UnixFileMode)0b111_101_101,
                ModificationTime = DateTimeOffset.UnixEpoch,
                DataStream = cell,
            });
        }
        return output.ToArray();
    }
}
