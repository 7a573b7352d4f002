using System.Globalization;

namespace Hive.TestKit.Racks;

/// <summary>A process of a machine, as its <c>/proc</c> shows it.</summary>
public sealed record MachineProcess(string Folder, string[] Command, IReadOnlyDictionary<string, string> Status)
{
    public bool IsZombie => Status["State"].StartsWith('Z');

    /// <summary>The memory that the kernel cannot drop, in bytes.</summary>
    public long AnonymousBytes => long.Parse(Status.GetValueOrDefault("RssAnon", "0").Split(' ')[0], CultureInfo.InvariantCulture) << 10;

    /// <summary>The processor time of its threads and of its children that have ended, in ticks of 10 ms. Zero if it has ended.</summary>
    public long ProcessorTicks
    {
        get
        {
            string[] afterName = string.Concat(KernelFile.ReadLines(Path.Combine(Folder, "stat"))).Split(") ")[^1].Split(' ');
            return afterName.Skip(11).Take(4).Sum(ticks => long.Parse(ticks, CultureInfo.InvariantCulture));
        }
    }

    public int OpenFiles => Directory.GetFileSystemEntries(Path.Combine(Folder, "fd")).Length;

    /// <summary>True for Hive's queen or drone of this kind.</summary>
    public bool Is(string member) => Command is [_, var kind, "--cluster", ..] && kind == member;

    public static IEnumerable<MachineProcess> ListIn(string proc)
    {
        foreach (string folder in Directory.GetDirectories(proc).Where(folder => Path.GetFileName(folder).All(char.IsAsciiDigit)))
        {
            string[] command = string.Concat(KernelFile.ReadLines(Path.Combine(folder, "cmdline"))).Split('\0');
            Dictionary<string, string> status = KernelFile.ReadLines(Path.Combine(folder, "status"))
                .Select(line => line.Split(':', 2, StringSplitOptions.TrimEntries))
                .ToDictionary(pair => pair[0], pair => pair[^1]);
            if (status.Count > 0) yield return new MachineProcess(folder, command, status);
        }
    }
}
