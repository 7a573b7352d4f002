using System.Text;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Upgrading;

/// <summary>The program under test with one text changed. It starts and calls itself healthy, but one of its parts is broken.</summary>
/// <param name="Assembly">Has the text in a managed build.</param>
/// <param name="Text">Must not be a part of an interpolated string, because the native compiler copies those into the code.</param>
/// <param name="Check">The start of the name of the check that must stop an upgrade.</param>
internal sealed record ChangedProgram(string Assembly, string Text, string Check)
{
    public static IReadOnlyDictionary<string, ChangedProgram> All { get; } = new Dictionary<string, ChangedProgram>
    {
        ["ports"] = new("Hive.Platform", "LISTEN_PID", "http/"),
        ["certificates"] = new("Hive.Objects", "tls.key", "certificate/"),
        ["address"] = new("Hive.Objects", "ingressAddress", "address"),
        ["dns"] = new("Hive.Network", "kube-system/kube-dns", "dns/"),
        ["services"] = new("Hive.Network", "goto ", "service/"),
        ["pod-start"] = new("Hive.Drone", "sample-web", "pod-start/"),
    };

    /// <summary>Only the shop's machines run crun or runc. Those with systemd may lack the cgroup controllers for that.</summary>
    public static ChangedProgram Runtime { get; } = new("Hive.Drone", "--bundle", "runtime/");

    private static string Folder => Path.GetDirectoryName(Tool.Hive)!;

    public static bool IsManaged => File.Exists(Path.Combine(Folder, "hive.dll"));

    /// <summary>Writes the executable. A managed one loads its assemblies from the folder of <see cref="WriteAssemblies"/>.</summary>
    /// <param name="assemblies">That folder, as the machines see it.</param>
    public void Write(string file, string assemblies)
    {
        byte[] program = File.ReadAllBytes(Tool.Hive);
        if (IsManaged)
        {
            string path = $"{string.Concat(Enumerable.Repeat("../", 20))}{assemblies}/hive.dll\0";
            Encoding.UTF8.GetBytes(path).CopyTo(program, program.AsSpan().IndexOf("hive.dll\0"u8));
        }
        File.WriteAllBytes(file, IsManaged ? program : Changed(program));
    }

    /// <summary>Does nothing for the native program.</summary>
    public void WriteAssemblies(string folder)
    {
        foreach (string file in IsManaged ? Directory.GetFiles(Folder, "*", SearchOption.AllDirectories) : [])
        {
            string copy = Path.Combine(folder, Path.GetRelativePath(Folder, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            byte[] content = File.ReadAllBytes(file);
            File.WriteAllBytes(copy, Path.GetFileName(file) == $"{Assembly}.dll" ? Changed(content) : content);
        }
    }

    /// <summary>Changes the second letter, except inside a longer text.</summary>
    private byte[] Changed(byte[] program)
    {
        byte[] text = Encoding.Unicode.GetBytes(Text);
        int changes = 0;
        for (int from = 0; program.AsSpan(from).IndexOf(text) is >= 0 and var offset; from += offset + 1)
        {
            int at = from + offset;
            bool followsLetter = program[at - 1] == 0 && program[at - 2] >= ' ';
            if (followsLetter) continue;
            program[at + 2] = (byte)'x';
            changes++;
        }
        Assert.True(changes > 0, $"the program no longer has the text \"{Text}\"");
        return program;
    }
}
