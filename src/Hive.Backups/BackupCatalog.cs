using System.Globalization;
using System.Text.Json.Nodes;
using Hive.Primitives;

namespace Hive.Backups;

/// <summary>One snapshot of restic: the state of a backup, or one of its volumes.</summary>
/// <param name="Id">restic's short id. The id of the state is that of the backup.</param>
internal sealed record BackupPart(string Id, DateTime Time, IReadOnlyList<string> Tags)
{
    public const string Mark = "hive", StateTag = "state", IncompleteTag = "incomplete", RepairTag = "repair", DamageTag = "damaged";
    public const string DamageFile = "problem.txt", KeepName = "keep";

    /// <summary>The start of the hash of the cluster's authority. A restored cluster keeps it.</summary>
    public string Cluster => ValuesOf("cluster").FirstOrDefault() ?? "";

    /// <summary>Orders the backups of a cluster, so that a wrong clock cannot.</summary>
    public long Number => NumberOf("backup");

    /// <summary>Tells the parts of a backup from those of failed attempts with the same number.</summary>
    public string Attempt => ValuesOf("attempt").FirstOrDefault() ?? "";

    public long Volumes => NumberOf("volumes");

    public long Images => NumberOf("images");

    /// <summary>The parts of earlier backups that stand in for volumes which could not be copied, or that have unchanged images.</summary>
    public IEnumerable<string> Uses => ValuesOf("uses");

    /// <summary>For a mark of <c>hive backup keep</c>, the first id that its backup had. Otherwise null.</summary>
    public string? Keeps => ValuesOf(KeepName).FirstOrDefault();

    public bool IsState => Tags.Contains(StateTag);

    public bool IsComplete => !Tags.Contains(IncompleteTag);

    /// <summary>True if it was made after a failed check. The many attempts of a repair must not push out older backups.</summary>
    public bool IsOfRepair => Tags.Contains(RepairTag);

    /// <summary>The id that manifests know, if <c>restic tag</c> or <c>restic copy</c> has given the part a new one.</summary>
    public string? FormerId { get; init; }

    /// <summary>True if restic has changed the part's content.</summary>
    public bool IsRewritten => Tags.Contains("repaired") || Tags.Contains("rewrite");

    public string[] Ids => FormerId is null || IsRewritten ? [Id] : [Id, FormerId];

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
    private readonly ILookup<string, string> _ids =
        parts.SelectMany(part => part.Ids, (part, known) => (Known: known, part.Id)).ToLookup(one => one.Known, one => one.Id);

    private readonly ILookup<string, BackupPart> _attempts = parts.ToLookup(part => part.Attempt);

    private readonly ILookup<string, string> _keepMarks =
        parts.Where(part => part is { Keeps: not null, IsState: false }).ToLookup(part => part.Keeps!, part => part.Id);

    /// <summary>The backups of all clusters. Those of one cluster come oldest first.</summary>
    public IReadOnlyList<BackupPart> Backups { get; } =
        [.. parts.Where(part => part.IsState).OrderBy(part => part.Cluster, StringComparer.Ordinal).ThenBy(part => part.Number)
            .ThenBy(part => part.Time)];

    /// <summary>The snapshots that tell of a failed check. Unlike the record in the store, they outlive the cluster.</summary>
    public IReadOnlyList<string> DamageMarks { get; } =
        [.. parts.Where(part => part.Tags.Contains(BackupPart.DamageTag)).Select(part => part.Id)];

    /// <summary>Null without such a mark.</summary>
    public string? Damage =>
        DamageMarks is [var mark, ..] ? $"{ShellCommand.Cite($"restic dump {mark} {BackupPart.DamageFile}")} says why" : null;

    /// <summary>Reads the output of <c>restic snapshots --json</c>, and leaves out the snapshots of other programs.</summary>
    public static BackupCatalog Read(string json) => new([.. (DeepJson.Parse(json) as JsonArray ?? []).OfType<JsonObject>()
        .Select(part => new BackupPart($"{part["short_id"]}",
            DateTimeOffset.Parse($"{part["time"]}", CultureInfo.InvariantCulture).UtcDateTime,
            [.. (part["tags"] as JsonArray ?? []).Select(tag => $"{tag}")])
        { FormerId = part["original"]?.ToString()[..8] })
        .Where(part => part.Tags.Contains(BackupPart.Mark))
        .Where(part => part is { Cluster.Length: > 0, Number: > 0 } or { Keeps: not null } || part.Tags.Contains(BackupPart.DamageTag))]);

    public BackupPart[] Of(string cluster) => [.. Backups.Where(backup => backup.Cluster == cluster)];

    /// <summary>Tells of the backups of other clusters, such as an earlier installation. Returns null if there are none.</summary>
    public string? DescribeOthers(string cluster) =>
        Backups.Where(backup => backup.Cluster != cluster).MaxBy(backup => backup.Time) is not { } newest ? null
            : "the repository also has backups of another cluster, such as an earlier installation. A restore takes them only with "
                + $"--backup; their newest is {newest.Id} of {BackupTime.Text(newest.Time)}";

    /// <summary>The backups of a cluster that came after one of them. All of them if that one is not here.</summary>
    public BackupPart[] After(string cluster, string? id) =>
        [.. Of(cluster).Reverse().TakeWhile(backup => id is null || !backup.Ids.Contains(id)).Reverse()];

    /// <summary>The ids of the snapshots by which the owner keeps a backup.</summary>
    public string[] KeepMarksOf(BackupPart backup) => [.. backup.Ids.SelectMany(id => _keepMarks[id])];

    public bool IsKept(BackupPart backup) => backup.Ids.Any(_keepMarks.Contains);

    public bool Contains(string id) => _ids.Contains(id);

    /// <summary>The id that a part has now.</summary>
    public string PresentId(string known) => _ids[known].FirstOrDefault(known);

    /// <summary>True if the copy of one of its volumes or images is no longer in the repository.</summary>
    public bool LacksParts(BackupPart backup) => backup.Volumes + backup.Images > backup.Uses.Count(Contains)
        + _attempts[backup.Attempt].Count(part => part is { IsState: false, IsRewritten: false });

    /// <summary>The parts of a cluster that none of its other backups needs.</summary>
    /// <param name="expired">The ids of backups.</param>
    public string[] UnneededWithout(string cluster, string[] expired)
    {
        BackupPart[] all = Of(cluster), kept = [.. all.Where(backup => !expired.Contains(backup.Id))];
        HashSet<string> attempts = [.. kept.Select(backup => backup.Attempt)], used = [.. kept.SelectMany(backup => backup.Uses)];
        // Parts with a higher number belong to a backup that is being written.
        return [.. parts.Where(part => part.Cluster == cluster && part.Number <= all.LastOrDefault()?.Number
            && !attempts.Contains(part.Attempt) && !used.Overlaps(part.Ids)).Select(part => part.Id)];
    }
}
