namespace Hive.Runner;

/// <summary>A project with tests.</summary>
/// <param name="StartsHive">Whether its tests start the program. They mostly wait, so several hosts share its classes.</param>
internal sealed record TestProject(string Name, bool StartsHive)
{
    /// <summary>These start first, in this order, because they have the longest classes.</summary>
    private static readonly string[] Slowest =
    [
        "Hive.Simulation", "Hive.Drone.Tests", "Hive.EndToEnd", "Hive.Api.Tests", "Hive.Queen.Tests", "Hive.Releases", "Hive.DataModel",
        "Hive.Jepsen.Tests", "Hive.Scenarios", "Hive.Fuzz", "Hive.Tests",
    ];

    /// <summary>The folder with the sources that the project is built from.</summary>
    public string Root { get; private init; } = ".";

    public string Folder => Path.Combine(Root, Builds.Managed, "bin", Name, "release");

    /// <summary>A full run tests the native executable, and the drone's runtimes take other paths as root.</summary>
    public bool DiffersInFullRun() => Name == "Hive.Drone.Tests" || (StartsHive && StartsHiveInQuickRun());

    /// <summary>What the quick run has left to do. Null if all tests must run.</summary>
    public Remainder? Remainder { get; init; }

    /// <summary>Clusters are faster in memory. Jepsen keeps the disk, because faults must also fall into its syncs.</summary>
    public bool KeepsDataInMemory => StartsHive && Name != "Hive.Jepsen.Tests";

    /// <summary>All test projects except Hive.Peers, which has a command of its own.</summary>
    public static List<TestProject> FindAll(string root = ".") =>
    [
        .. from folder in Directory.GetDirectories(Path.Combine(root, "tests"))
           let name = Path.GetFileName(folder)
           let file = Path.Combine(folder, name + ".csproj")
           where File.Exists(file) && name != "Hive.Peers"
           let text = File.ReadAllText(file)
           where text.Contains("<IsTestProject>true", StringComparison.Ordinal)
           orderby (uint)Array.IndexOf(Slowest, name), name
           select new TestProject(name, text.Contains("/Hive.csproj", StringComparison.Ordinal)) { Root = root },
    ];

    /// <summary>Searches the sources for the attribute, without which a class cannot start Hive in the quick run.</summary>
    private bool StartsHiveInQuickRun() =>
        Directory.EnumerateFiles(Path.Combine("tests", Name), "*.cs", SearchOption.AllDirectories)
            .Any(file => File.ReadAllText(file).Contains("InQuickRun", StringComparison.Ordinal));
}
