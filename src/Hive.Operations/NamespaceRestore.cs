namespace Hive.Operations;

public enum NamespaceRestorePhase { Images, Objects, Claims, Ended }

/// <summary>Creates the missing objects of a namespace, with their images and data. A failed part does not hold up the others.</summary>
/// <param name="IsNamed">True if the user has chosen the backup by its id.</param>
/// <param name="Images">The record names of the images that the saved workloads have.</param>
public sealed record NamespaceRestore(
    string Backup, bool IsNamed, string SavedNamespace, string Namespace, IReadOnlyList<string> Images, IReadOnlyList<PlannedClaim> Claims)
    : BackupWorkflow
{
    public NamespaceRestorePhase Phase { get; init; }

    public IReadOnlyList<string> Failures { get => field ?? []; init; }

    public override string Describe() => $"restore the namespace {Namespace} from the backup {Backup}";

    /// <summary>Only another restore of the namespace is a rival, because the claims that exist keep their data.</summary>
    public override IEnumerable<string> ListClaims() => [$"{Namespace}/*"];

    public override Decision Next(Facts facts)
    {
        if (OpenBackup(facts, Backup) is { } opening) return opening;
        if (Phase == NamespaceRestorePhase.Ended) return Failures.Count == 0 ? new Decision.Done() : Decision.Fail(Failures);

        Step step = StepOfPhase();
        NamespaceRestore next = this with { Phase = Phase + 1 };
        if (facts.RefusalOf(step) is not { IsPassing: false } refusal) return new Decision.Run(step, next);
        return new Decision.Advance(next with { Failures = [.. Failures, refusal.Message] });
    }

    public override Decision Cancel(Facts facts) =>
        new Decision.Done().Say("Claims that have no data yet keep their pods waiting. The same command goes on with the restore");

    private Step StepOfPhase() => Phase switch
    {
        NamespaceRestorePhase.Images => new Step.RestoreImages(Backup, Images),
        NamespaceRestorePhase.Objects => new Step.RestoreObjects(),
        NamespaceRestorePhase.Claims => new Step.LoadClaims(Backup, IsNamed, SavedNamespace, Namespace, Claims),
        NamespaceRestorePhase.Ended or _ => throw Invariant.Fail($"the phase {Phase} has no step"),
    };
}
