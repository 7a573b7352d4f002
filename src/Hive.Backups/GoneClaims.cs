using System.Text;
using System.Text.Json;

namespace Hive.Backups;

/// <summary>A claim that the cluster has now.</summary>
/// <param name="Folder">The folder of its volume. Null if it has none on a node.</param>
internal sealed record PresentClaim(string Namespace, string Claim, string Uid, string? Folder = null);

/// <summary>A claim that was deleted or replaced, and whose data is still in a backup.</summary>
/// <param name="Uid">Null for copies of an earlier release.</param>
/// <param name="Backups">The backups that stay for it, newest first.</param>
/// <param name="Warned">The log time of the first warning, in ticks. A wrong clock cannot advance it.</param>
internal sealed record GoneClaim(string Namespace, string Claim, string? Uid, IReadOnlyList<string> Backups, long Warned)
{
    /// <summary>True if another claim has its name.</summary>
    public bool IsReplaced { get; init; }

    public bool LacksNamespace { get; init; }

    /// <summary>True once its time has passed, or the owner has given its data up.</summary>
    public bool IsReleased { get; init; }

    /// <summary>The earliest end of its time, by the machine's clock.</summary>
    public DateTime Until { get; init; }

    public override string ToString() => $"{Namespace}/{Claim}";

    /// <summary>The command that brings its data back, and changes no existing claim.</summary>
    public string RestoreCommand()
    {
        string id = Backups[0];
        if (LacksNamespace) return ShellCommand.Cite($"hive backup restore namespace {Namespace} --backup {id}");
        ShellCommand beside = IsReplaced ? ShellCommand.Of($"--as {Claim}-{id}") : ShellCommand.None;
        return ShellCommand.Cite($"hive backup restore claim {Claim} -n {Namespace} --backup {id} {beside}");
    }
}

/// <summary>Decides which backups stay because they have the last data of a claim that is gone. Pure.</summary>
/// <param name="Claims">Oldest first. A released claim stays listed while a backup has it, so that its time does not begin again.</param>
internal sealed record GoneClaims(string Repository, IReadOnlyList<GoneClaim> Claims)
{
    /// <summary>The store's record has at most this many claims. The time of the others begins when they fit.</summary>
    public const int MostStored = 2000;

    private const int MostWarnings = 10;

    public static readonly TimeSpan KeptFor = TimeSpan.FromDays(90);

    public static readonly byte[] Key = Encoding.UTF8.GetBytes(BackupStatus.Prefix + "gone-claims");

    private IEnumerable<GoneClaim> Held => Claims.Where(claim => !claim.IsReleased);

    /// <summary>Returns the ids of the backups that must stay.</summary>
    public HashSet<string> HeldBackups() => [.. Held.SelectMany(claim => claim.Backups)];

    /// <summary>Returns the backups, with those pinned that must stay.</summary>
    public List<BackupFacts> Pin(List<BackupFacts> backups)
    {
        HashSet<string> held = HeldBackups();
        return backups.ConvertAll(backup => held.Contains(backup.Id) ? backup with { IsPinned = true } : backup);
    }

    public GoneClaim[] HeldIn(string backup) => [.. Held.Where(claim => claim.Backups.Contains(backup))];

    /// <summary>Gives up the data of the claims for which this backup stays.</summary>
    public GoneClaims Release(string backup) => this with
    {
        Claims = [.. Claims.Select(claim => claim.Backups.Contains(backup) ? claim with { IsReleased = true } : claim)],
    };

    /// <summary>Compares the backups with the present claims, and returns the next record.</summary>
    /// <param name="backups">Oldest first.</param>
    public GoneClaims Next(
        IReadOnlyList<BackupFacts> backups, IReadOnlyList<PresentClaim> present, IReadOnlySet<string> namespaces, BackupTime now)
    {
        Dictionary<(string, string), string> uids = present.ToDictionary(one => (one.Namespace, one.Claim), one => one.Uid);
        HashSet<string> folders = [.. present.Select(one => one.Folder).OfType<string>()];
        ILookup<(string, string, string?), GoneClaim> known = Claims.ToLookup(one => (one.Namespace, one.Claim, one.Uid));
        var histories = backups
            .SelectMany(backup => backup.Copies, (backup, copy) => (backup.Id, Copy: copy))
            .Where(one => one.Copy.Bytes > 0)
            .GroupBy(one => (one.Copy.Namespace, one.Copy.Claim, one.Copy.Uid));

        List<GoneClaim> gone = [];
        foreach (var history in histories)
        {
            (string space, string name, string? uid) = history.Key;
            GoneClaim? before = known[history.Key].FirstOrDefault();
            bool hasName = uids.TryGetValue((space, name), out string? presentUid);

            // Without a UID, only an earlier look can tell that the name belongs to another claim now.
            bool isSameClaim = uid is null ? hasName && before is null : uid == presentUid;

            // An undeleted claim has a new UID, and its former volume.
            bool hasSameVolume = history.Last().Copy.Folder is { } folder && folders.Contains(folder);
            if (isSameClaim || hasSameVolume) continue;

            long warned = before?.Warned ?? now.Log;
            TimeSpan left = KeptFor - TimeSpan.FromTicks(now.Log - warned);
            gone.Add(new GoneClaim(space, name, uid, NeededOf([.. history.Reverse()]), warned)
            {
                IsReplaced = hasName,
                LacksNamespace = !namespaces.Contains(space),
                IsReleased = before?.IsReleased == true || left <= TimeSpan.Zero,
                Until = now.Wall + left,
            });
        }
        return this with { Claims = gone };
    }

    /// <summary>One warning for each claim, the latest first.</summary>
    public IEnumerable<(string Found, string Advice)> Warnings()
    {
        GoneClaim[] held = [.. Held.OrderByDescending(claim => claim.Warned)];
        foreach (GoneClaim claim in held.Take(MostWarnings)) yield return Describe(claim);
        if (held.Length <= MostWarnings) yield break;
        yield return ($"{held.Length - MostWarnings} more claims are gone", "`hive backup list` marks their backups as last-copy");
    }

    public byte[] ToJson() =>
        JsonSerializer.SerializeToUtf8Bytes(this with { Claims = [.. Claims.Take(MostStored)] }, RecordJson.Default.GoneClaims);

    /// <summary>The newest copy may be unsound or nearly empty. The last sound one, and each far larger one, stay too.</summary>
    /// <param name="copies">Newest first.</param>
    private static string[] NeededOf((string Id, CopyFacts Copy)[] copies)
    {
        List<string> needed = [copies[0].Id];
        long largestLater = 0;
        foreach ((string id, CopyFacts copy) in copies.Where(one => !one.Copy.HasFailed))
        {
            if (copy.Bytes > BackupExpiry.ShrinkFactor * largestLater) needed.Add(id);
            largestLater = Math.Max(largestLater, copy.Bytes);
        }
        return [.. needed.Distinct()];
    }

    private (string Found, string Advice) Describe(GoneClaim claim)
    {
        string id = claim.Backups[0];
        string fate = claim.IsReplaced ? "was replaced by a new one" : "was deleted";
        string found = $"the claim {claim} {fate}. The backup {id} has its last data, and stays until {BackupTime.Text(claim.Until)}";
        if (claim.Backups.Count > 1) found += $". Sounder or larger copies stay in {string.Join(", ", claim.Backups.Skip(1))}";
        return (found, $"{AdviseRestore(claim)}. {AdviseRelease(claim)}");
    }

    /// <summary>Only a backup updates the record, so the owner may have made the namespace again since then.</summary>
    private static string AdviseRestore(GoneClaim claim)
    {
        string advice = $"{claim.RestoreCommand()} brings that data back";
        if (claim.IsReplaced)
        {
            string replace = ShellCommand.Cite(
                $"hive backup restore claim {claim.Claim} -n {claim.Namespace} --backup {claim.Backups[0]} --replace");
            return $"{advice}, as a further claim. To give it to the application, scale that to 0 and run {replace}";
        }
        if (!claim.LacksNamespace) return advice;
        GoneClaim replaced = claim with { LacksNamespace = false, IsReplaced = true };
        return $"{advice}. If a new claim has its name by now, run {replaced.RestoreCommand()} instead";
    }

    private string AdviseRelease(GoneClaim claim)
    {
        string id = claim.Backups[0];
        string release = ShellCommand.Cite($"hive backup release {id} --last-copies");
        int count = HeldIn(id).Length;
        return count == 1
            ? $"If you no longer need the copy, run {release}"
            : $"That backup has the last data of {count} claims. If you need none of them, run {release}";
    }
}
