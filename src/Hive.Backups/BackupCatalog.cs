using System.Globalization;
using System.Text.Json.Nodes;

namespace Hive.Backups;

/// <summary>One snapshot of restic: the state of a backup, or one of its volumes.</summary>
/// <param name="Id">restic's short id. The id of the state is that of the backup.</param>
internal sealed record BackupPart(string Id, DateTime Time, IReadOnlyList<string> Tags)
{
    public const string Mark = "hive", StateTag = "state", IncompleteTag = "incomplete";

    /// <summary>The start of the hash of the cluster's authority. A restored cluster keeps it.</summary>
    public string Cluster => ValuesOf("cluster").FirstOrDefault() ?? "";

    /// <summary>Orders the backups of a cluster, so that a wrong clock cannot.</summary>
    public long Number => NumberOf("backup");

    /// <summary>Tells the parts of a backup from those of failed attempts with the same number.</summary>
    public string Attempt => ValuesOf("attempt").FirstOrDefault() ?? "";

    public long Volumes => NumberOf("volumes");

    /// <summary>The parts of earlier backups that stand in for volumes which could not be copied.</summary>
    public IEnumerable<string> Uses => ValuesOf("uses");

    public bool IsState => Tags.Contains(StateTag);

    public bool IsComplete => !Tags.Contains(IncompleteTag);

    public static string[] TagsOf(string cluster, long number, string attempt) =>
        [Mark, $"cluster={cluster}", $"backup={number}", $"attempt={attempt}"];

    public static string[] StateTagsOf(int volumes, bool isComplete, IEnumerable<string> uses) =>
        [StateTag, $"volumes={volumes}", .. isComplete ? [] : new[] { IncompleteTag }, .. uses.Select(id => $"uses={id}")];

    private IEnumerable<string> ValuesOf(string name) =>
        Tags.Where(tag => tag.StartsWith(name + "=", StringComparison.Ordinal)).Select(tag => tag[(name.Length + 1)..]);

    private long NumberOf(string name) =>
        long.TryParse(ValuesOf(name).FirstOrDefault(), NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : 0;
}

/// <summary>What Hive has written to a repository. A backup exists once its state is there, which is written last.</summary>
internal sealed class BackupCatalog(IReadOnlyList<BackupPart> parts)
{
    /// <summary>The backups of all clusters. Those of one cluster come oldest first.</summary>
    public IReadOnlyList<BackupPart> Backups { get; } =
        [.. parts.Where(part => part.IsState).OrderBy(part => part.Cluster, StringComparer.Ordinal).ThenBy(part => part.Number)
            .ThenBy(part => part.Time)];

    /// <summary>Reads the output of <c>restic snapshots --json</c>, and leaves out the snapshots of other programs.</summary>
    public static BackupCatalog Read(string json) => new([.. (JsonNode.Parse(json) as JsonArray ?? []).OfType<JsonObject>()
        .Select(part => new BackupPart($"{part["short_id"]}",
            DateTimeOffset.Parse($"{part["time"]}", CultureInfo.InvariantCulture).UtcDateTime,
            [.. (part["tags"] as JsonArray ?? []).Select(tag => $"{tag}")]))
        .Where(part => part.Tags.Contains(BackupPart.Mark) && part is { Cluster.Length: > 0, Number: > 0 })]);

    public BackupPart[] Of(string cluster) => [.. Backups.Where(backup => backup.Cluster == cluster)];

    public bool Contains(string id) => parts.Any(part => part.Id == id);

    /// <summary>The parts of a cluster that neither its newest backups nor its newest complete one need.</summary>
    public string[] Expired(string cluster, int count)
    {
        BackupPart[] all = Of(cluster), kept = [.. all.TakeLast(count), .. all.Where(backup => backup.IsComplete).TakeLast(1)];
        HashSet<string> attempts = [.. kept.Select(backup => backup.Attempt)], used = [.. kept.SelectMany(backup => backup.Uses)];
        // Parts with a higher number belong to a backup that is being written.
        return [.. parts.Where(part => part.Cluster == cluster && part.Number <= all.LastOrDefault()?.Number
            && !attempts.Contains(part.Attempt) && !used.Contains(part.Id)).Select(part => part.Id)];
    }
}
