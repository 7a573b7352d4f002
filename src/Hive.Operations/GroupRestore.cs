namespace Hive.Operations;

public enum GroupPhase { Loading, Switching, Starting, Ended }

/// <summary>Lost volumes that go to one node together, because one workload uses them.</summary>
/// <param name="SavedPods">Pods without a controller that were deleted with the node, as JSON.</param>
public sealed record GroupRestore(string Node, IReadOnlyList<LostClaim> Claims, IReadOnlyList<string> SavedPods, GroupPhase Phase)
{
    /// <summary>The number of claims that have passed the present phase.</summary>
    public int Passed { get; init; }

    /// <summary>Why the group is not restored. Null if it is, or may still be.</summary>
    public string? Failure { get; init; }

    public GroupRestore In(GroupPhase phase) => this with { Phase = phase, Passed = 0 };

    public GroupRestore AfterClaim() => this with { Passed = Passed + 1 };

    public IEnumerable<ClaimEntry> ListEntries() =>
        Claims.Select(lost => Failure is null ? lost.Entry : ClaimEntry.Failed(lost.Entry.Namespace, lost.Entry.Claim, Failure));
}
