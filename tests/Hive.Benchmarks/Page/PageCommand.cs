using Hive.TestKit;

namespace Hive.Benchmarks.Page;

/// <summary>Writes the figures of the manual, once all sections are measured on one build.</summary>
internal static class PageCommand
{
    public const string Usage =
        """
        usage: Hive.Benchmarks page FOLDER
                 writes the tables of docs/measurements.md and README.md from the output that ./test measure has kept in FOLDER
        """;

    /// <summary>Has every load of the Ingress, so that those where Hive is behind are among them.</summary>
    private static readonly (string Section, string Row)[] Headlines =
    [
        ("owner", "a changed file is live, s"),
        ("owner", "power cut, the address's machine, s"), ("owner", "power cut, the database's machine, s"),
        ("owner", "power cut, all machines, s"),
        ("go-client", "puts, 1 client, a second"), ("go-client", "puts, 1,000 clients, a second"),
        ("go-client", "linearizable gets, 1,000 clients, a second"),
        ("cost", "queen, resident MiB"), ("cost", "drone, resident MiB"),
        ("nodes", "until it is ready, ms"),
        ("failover", "leader killed: gap in writes, ms"),
        ("edge", "1 kB by HTTP, a second"), ("edge", "1 kB by TLS, a second"),
        ("edge", "1 MB by TLS, a second"), ("edge", "new TLS connection, a second"),
    ];

    public static int Run(string results)
    {
        string pageFile = Path.Combine(Tool.Repository, "docs", "measurements.md"), readmeFile = Path.Combine(Tool.Repository, "README.md");
        string FileOf(string section) => Path.Combine(results, $"{section}.txt");
        if (File.Exists(FileOf("rivals"))) WriteRivals(File.ReadAllText(FileOf("rivals")));
        string old = File.ReadAllText(pageFile);
        string[] missing = [.. MeasurementPage.SectionsOf(old).Where(section => !File.Exists(FileOf(section)))];
        if (missing.Length > 0)
        {
            Console.WriteLine($"== docs/measurements.md is unchanged, because this build lacks {string.Join(", ", missing)}. Run ./test measure");
            return 0;
        }
        string page = MeasurementPage.Fill(old, section => File.ReadAllText(FileOf(section)));
        string readme = MeasurementPage.FillHeadlines(File.ReadAllText(readmeFile), page, Headlines);
        File.WriteAllText(pageFile, page);
        File.WriteAllText(readmeFile, readme);
        Console.WriteLine("== wrote docs/measurements.md and README.md");
        return 0;
    }

    /// <summary>This section names its own build and peers, so it needs no other one.</summary>
    private static void WriteRivals(string output)
    {
        string file = Path.Combine(Tool.Repository, "docs", "decisions", "performance.md");
        File.WriteAllText(file, MeasurementPage.Fill(File.ReadAllText(file), _ => output));
        Console.WriteLine("== wrote docs/decisions/performance.md");
    }
}
