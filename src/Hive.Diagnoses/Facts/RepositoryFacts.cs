namespace Hive.Diagnoses;

/// <summary>Where the backups lie, and what the queens see of them.</summary>
/// <param name="LastBackup">The id of the last backup that was stored.</param>
/// <param name="Writer">The queen that stored it. Null if that is not known.</param>
public sealed record RepositoryFacts(bool IsFolder, string LastBackup, string? Writer)
{
    public const string LossAdvice = "find out what has deleted them. `hive backup enable REPOSITORY` accepts the repository as it is";

    /// <summary>The writer has the folder on one file system with data of the cluster.</summary>
    public bool SharesDisk { get; init; }

    /// <summary>Says which earlier backups have vanished. Null if none has.</summary>
    public string? Loss { get; init; }

    /// <summary>One entry for each queen that answers. It is null if that queen has not looked.</summary>
    public IReadOnlyList<RepositorySight?> Sights { get; init; } = [];

    public int SilentQueens { get; init; }

    /// <summary>True if each queen that answers has looked since the last backup.</summary>
    public bool HaveAllLooked => Sights.All(sight => sight?.Backup == LastBackup);

    public IEnumerable<Vital> Judge() => new[] { JudgeReach(), JudgeLoss(), JudgePlace() }.OfType<Vital>();

    private Vital? JudgeReach()
    {
        // A queen that has not looked may have the folder. Only the leader looks at a server.
        if (IsFolder && !HaveAllLooked) return null;
        RepositorySight[] current = [.. Sights.OfType<RepositorySight>().Where(sight => sight.Backup == LastBackup)];
        if (current.Length == 0 || current.Any(sight => sight.Problem is null)) return null;

        string writer = Writer is null ? "" : $", which {Writer} has written";
        string problems = string.Join("; ", current.Select(sight => sight.Problem).Distinct());
        bool mayReturn = !IsFolder || SilentQueens > 0;
        return new Vital("backup-missing", mayReturn ? Severity.Warning : Severity.Failure, "are out of reach",
            $"no queen finds the backups{writer}: {problems}",
            "start the machine that has them, or mount their disk. "
                + "If they are lost, `hive backup enable REPOSITORY` begins a new repository");
    }

    private Vital? JudgeLoss() => Loss is null ? null : new Vital("backup-missing", Severity.Warning, "have vanished", Loss, LossAdvice);

    private Vital? JudgePlace()
    {
        const string Advice = "mount a share there on all queens and run `hive backup enable REPOSITORY` again, or use SFTP or S3";
        bool isOnOneMachine = IsFolder && Sights.Count > 1 && Sights.All(sight => sight is not null)
            && Sights.Count(sight => sight!.Problem is null) == 1;
        if (!SharesDisk && !isOnOneMachine) return null;
        string found = SharesDisk
            ? $"the backups lie on the disk that has the cluster's data on the machine of {Writer}, and would be lost with it"
            : $"only {Writer ?? "one queen"} sees the folder of the backups, so they would be lost with its machine";
        return new Vital("backup-exposed", Severity.Warning, "lie beside their data", found, Advice);
    }
}
