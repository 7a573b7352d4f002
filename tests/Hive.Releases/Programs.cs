using Hive.TestKit;

namespace Hive.Releases;

/// <summary>The programs of the earlier releases.</summary>
internal static class Programs
{
    /// <summary>The newest release, from which <see cref="Upgrades.UpgradeTests"/> upgrades.</summary>
    public const string Last = "75ec1ccf";

    private static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(30);

    /// <summary>The commits of the releases with a stored sample, oldest first.</summary>
    public static IReadOnlyList<string> Releases { get; } = ["e9952d6", "3b485d8f", "f884134a", "e58f03fe", Last];

    public static string Project { get; } = Path.Combine(Tool.Repository, "tests", "Hive.Releases");

    /// <summary>The program of a release. It is built from the git history if it does not exist yet.</summary>
    public static async Task<string> OfAsync(string release) =>
        (await Tool.RunAsync(Path.Combine(Project, "release"), [release], timeout: BuildTimeout)).Must().Output.Trim();
}
