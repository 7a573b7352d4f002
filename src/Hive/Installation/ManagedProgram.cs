using System.Reflection.PortableExecutable;
using System.Text.Json.Nodes;
using Hive.Configuration;
using Hive.Platform;
using Hive.Primitives;

namespace Hive.Installation;

/// <summary>The files of a build that is not native: a small launcher, and the assemblies beside it.</summary>
internal static class ManagedProgram
{
    /// <summary>A launcher has about 80 kB, and a native executable more than 50 MB.</summary>
    public const int LargestLauncher = 1 << 20;

    private const UnixFileMode RunnableByAll = (UnixFileMode)0b111_101_101;

    /// <summary>.NET's list of the program's assemblies and libraries.</summary>
    private const string Manifest = "hive.deps.json";

    private static readonly string[] KindsOfFiles = ["runtime", "native"];

    /// <summary>True for the launcher of a quick build. It is the same file in every version.</summary>
    public static bool IsQuickLauncher(string path)
    {
        var file = new FileInfo(path);
        var target = (FileInfo?)file.ResolveLinkTarget(returnFinalTarget: true) ?? file;
        bool hasRuntime = File.Exists(Path.Join(target.DirectoryName, "libcoreclr.so"));
        return hasRuntime && target.Length <= LargestLauncher;
    }

    /// <summary>Copies only the program. All users can read the copy, and its owner may keep secrets beside the original.</summary>
    public static void Copy(string launcher, string toFolder)
    {
        string folder = Path.GetDirectoryName(launcher)!;
        string[] names = [Manifest, "hive.runtimeconfig.json", .. ReadManifest(folder).Distinct()];
        string? missing = names.FirstOrDefault(name => !IsWhole(Path.Combine(folder, name)));
        if (missing is not null) throw Incomplete(folder, missing);

        CopyFile(launcher, Path.Combine(toFolder, "hive"));
        foreach (string name in names) CopyFile(Path.Combine(folder, name), Path.Combine(toFolder, name));
    }

    private static IEnumerable<string> ReadManifest(string folder)
    {
        string path = Path.Combine(folder, Manifest);
        if (!File.Exists(path)) throw Incomplete(folder, Manifest);

        // The runtime has parsed this file before it started the program.
        JsonObject targets = DeepJson.Parse(SystemFile.ReadBytes(path))!["targets"]!.AsObject();
        return from target in targets
               from library in target.Value!.AsObject()
               from kind in KindsOfFiles
               from file in library.Value![kind]?.AsObject() ?? []
               select Path.GetFileName(file.Key);
    }

    /// <summary>The runtime loads most assemblies only at their first use, so a running installer proves little.</summary>
    private static bool IsWhole(string path)
    {
        if (!File.Exists(path)) return false;
        if (Path.GetExtension(path) != ".dll") return true;

        using FileStream file = UserFile.Open(path);
        try
        {
            return new PEHeaders(file).SectionHeaders.All(section => section.PointerToRawData + section.SizeOfRawData <= file.Length);
        }
        catch (BadImageFormatException)
        {
            return false;
        }
    }

    private static UsageException Incomplete(string folder, string missing) =>
        new($"{Path.Combine(folder, missing)} is missing or truncated. Copy the whole folder of the build again");

    private static void CopyFile(string from, string to)
    {
        File.Copy(from, to);
        File.SetUnixFileMode(to, RunnableByAll);
    }
}
