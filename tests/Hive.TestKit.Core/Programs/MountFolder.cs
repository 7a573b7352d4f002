using System.Diagnostics;
using Xunit;

namespace Hive.TestKit;

/// <summary>
/// A temporary folder for real mounts. It is a file system of its own with shared propagation, as
/// the root is under systemd. Disposal unmounts it with everything in it.
/// </summary>
public sealed class MountFolder : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("hive-mounts-").FullName;

    public MountFolder() => Disk("");

    /// <summary>The full path of a name in this folder.</summary>
    public string this[string name] => Path.Combine(_root, name);

    public string Folder(string name) => Directory.CreateDirectory(this[name]).FullName;

    /// <summary>Writes a file and its folders. Returns the full path.</summary>
    public string Write(string name, string text = "kept")
    {
        Folder(Path.GetDirectoryName(name)!);
        File.WriteAllText(this[name], text);
        return this[name];
    }

    public string Link(string name, string target)
    {
        Folder(Path.GetDirectoryName(name)!);
        return File.CreateSymbolicLink(this[name], this[target]).FullName;
    }

    /// <summary>Mounts an empty file system.</summary>
    public void Disk(string name) => Run("mount", "-t", "tmpfs", "--make-shared", "tmpfs", Folder(name));

    /// <summary>Mounts a file or folder at a second place, with the mounts below it.</summary>
    public string Bind(string source, string name)
    {
        string target = File.Exists(this[source]) ? Write(name, "") : Folder(name);
        Run("mount", "--rbind", this[source], target);
        return target;
    }

    public void Dispose()
    {
        Run("umount", "--lazy", _root);
        Directory.Delete(_root);
    }

    public static void Run(string program, params string[] arguments)
    {
        Needs.Program(program);
        using Process process = Process.Start(program, arguments);
        process.WaitForExit();
        Assert.Equal(0, process.ExitCode);
    }
}
