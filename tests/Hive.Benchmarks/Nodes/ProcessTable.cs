using System.Globalization;

namespace Hive.Benchmarks.Nodes;

/// <summary>Reads the processes of this machine from <c>/proc</c>. Any of them may end meanwhile.</summary>
internal static class ProcessTable
{
    /// <summary>These processes and all their descendants.</summary>
    public static IEnumerable<int> Below(params int[] roots)
    {
        ILookup<long, int> children = All().ToLookup(process => Field(process, "status", "PPid:"));
        IEnumerable<int> From(int process) => children[process].SelectMany(From).Prepend(process);
        return roots.SelectMany(From).Distinct();
    }

    public static IEnumerable<int> Naming(string text) => All().Where(process => Command(process).Contains(text, StringComparison.Ordinal));

    /// <summary>The words are separated by spaces.</summary>
    public static string Command(int process) => Read(process, "cmdline").Replace('\0', ' ').Trim();

    /// <summary>The sum of the proportional set sizes, in which a shared page counts once.</summary>
    public static double Mebibytes(IEnumerable<int> processes) => processes.Sum(process => Field(process, "smaps_rollup", "Pss:")) / 1024.0;

    /// <summary>The sum of the resident sets. Members on machines of their own would not share the pages of their program.</summary>
    public static double ResidentMebibytes(IEnumerable<int> processes) =>
        processes.Sum(process => Field(process, "status", "VmRSS:")) / 1024.0;

    /// <summary>The resident memory without the pages of files, which the kernel can drop and read again.</summary>
    public static double AnonymousMebibytes(IEnumerable<int> processes) =>
        processes.Sum(process => Field(process, "status", "RssAnon:")) / 1024.0;

    /// <summary>The bytes that the processes have caused to be written to a disk.</summary>
    public static long WrittenBytes(IEnumerable<int> processes) => processes.Sum(process => Field(process, "io", "write_bytes:"));

    /// <summary>With that of the children that they have waited for. Linux counts it in hundredths of a second.</summary>
    public static TimeSpan ProcessorTime(IEnumerable<int> processes) => TimeSpan.FromMilliseconds(10 * processes.Sum(process =>
        Read(process, "stat").Split(") ")[^1].Split(' ').Skip(11).Take(4).Sum(ticks => long.Parse(ticks, CultureInfo.InvariantCulture))));

    private static IEnumerable<int> All() => Directory.EnumerateDirectories("/proc")
        .Select(folder => int.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out int process) ? process : 0)
        .Where(process => process > 0);

    private static long Field(int process, string file, string name) => Read(process, file).Split('\n')
        .Where(line => line.StartsWith(name, StringComparison.Ordinal))
        .Sum(line => long.Parse(line[name.Length..].Trim().Split(' ')[0], CultureInfo.InvariantCulture));

    private static string Read(int process, string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/{file}");
        }
        catch (Exception ended) when (ended is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
