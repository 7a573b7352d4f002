using System.Text.Json.Nodes;
using Hive.TestKit;

namespace Hive.Releases.Samples;

/// <summary>
/// Gives a sample two namespaces with the claim <c>data</c>, which no pod uses any more. One of them is
/// deleted. A program that has backups makes one before that.
/// </summary>
internal static class SampleVolumes
{
    public const string Idle = "idle", Deleted = "deleted";

    /// <summary>The longest time that the settings take. After it, the sample's deleted volume expires.</summary>
    private const string Longest = "3650d";

    public static string Rows(string space) => $"rows of {space}\n";

    /// <summary>Writes the file with the repository's password, and returns the option that names it.</summary>
    public static string PasswordOption(TestCluster cluster)
    {
        string file = Path.Combine(cluster.Folder, "password");
        File.WriteAllText(file, SampleContent.Password);
        return "--password-file=" + file;
    }

    public static async Task WriteAsync(TestCluster cluster, QueenClient queen)
    {
        if (!$"{await queen.AskAsync("/api/v1")}".Contains("persistentvolumeclaims", StringComparison.Ordinal)) return;
        foreach (string space in (string[])[Idle, Deleted])
        {
            await SampleContent.ApplyAsync(cluster, "volumes.yaml", space);
            await queen.UntilAsync(SampleContent.Pod(space, "writer"), pod => $"{pod["status"]?["phase"]}" == "Succeeded", "it has ended");
            (await cluster.HiveAsync("delete", "pod", "writer", "-n", space)).Must();
        }
        bool hasBackups = (await cluster.HiveAsync("config", "get", "backupRepository")).ExitCode == 0;
        if (hasBackups) await BackUpAsync(cluster);
        await DeleteAsync(cluster, queen, Deleted);
    }

    /// <summary>Deletes a namespace, and waits until its volume is no longer bound.</summary>
    public static async Task DeleteAsync(TestCluster cluster, QueenClient queen, string space)
    {
        bool IsBound(JsonNode? volume) => $"{volume!["spec"]?["claimRef"]?["namespace"]} {volume["status"]?["phase"]}" == space + " Bound";
        (await cluster.HiveAsync("delete", "namespace", space)).Must();
        await queen.UntilAsync($"/api/v1/namespaces?fieldSelector=metadata.name%3D{space}", all => Items(all).Count == 0, "it is deleted");
        await queen.UntilAsync("/api/v1/persistentvolumes", all => !Items(all).Any(IsBound), "the volume is released");
    }

    private static JsonArray Items(JsonNode list) => list["items"]!.AsArray();

    private static async Task BackUpAsync(TestCluster cluster)
    {
        (await cluster.HiveAsync("config", "set", "keepDeletedVolumes", Longest)).Must();
        (await cluster.HiveAsync("config", "set", "keepTimeline", Longest)).Must();
        (await cluster.HiveAsync("backup", "enable", Path.Combine(cluster.Folder, Sample.Repository), PasswordOption(cluster))).Must();
        // The sample is opened in another folder.
        (await cluster.HiveAsync("config", "unset", "backupRepository")).Must();
    }
}
