namespace Hive.Operations;

/// <summary>Work that may read a backup. It first checks that its machine reaches the repository.</summary>
public abstract record BackupWorkflow : Workflow
{
    public bool IsBackupOpen { get; init; }

    /// <summary>The Secret has the password of the repository.</summary>
    public override IEnumerable<RequiredRight> ListRights() => [new("get", "secrets", "kube-system", "hive-backup")];

    /// <summary>Returns null when the backup is known to be readable.</summary>
    private protected Decision? OpenBackup(Facts facts, string? backup)
    {
        if (IsBackupOpen || backup is null) return null;
        var open = new Step.OpenBackup(backup);
        if (facts.RefusalOf(open) is { IsPassing: false } refusal) return new Decision.NeedsClient(refusal.Message);
        return new Decision.Run(open, this with { IsBackupOpen = true });
    }
}
