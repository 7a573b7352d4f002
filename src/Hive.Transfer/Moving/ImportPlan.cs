using Hive.Operations;
using Hive.Transfer.Copying;

namespace Hive.Transfer.Moving;

internal enum RemarkKind
{
    WillNotWork,

    /// <summary>The copy is not as the original.</summary>
    Changed,

    /// <summary>It works, but the user must think of something.</summary>
    Check,
}

/// <summary>A line of the report. Remarks with the same text are shown together.</summary>
internal sealed record Remark(RemarkKind Kind, string Subject, string Text);

/// <summary>A claim whose pods wait, and how its data gets there.</summary>
internal sealed record AwaitedData(SavedObject Claim, string Advice, string Command);

/// <summary>What the user has chosen on the command line.</summary>
internal sealed record ImportChoices
{
    public IReadOnlyList<string> SkippedNamespaces { get; init; } = [];

    /// <summary>The name in Hive for names of the old nodes.</summary>
    public IReadOnlyDictionary<string, string> Nodes { get; init; } = new Dictionary<string, string>();

    /// <summary>The options with which another <c>hive</c> command reaches the old cluster.</summary>
    public ShellCommand OldClusterOptions { get; init; } = ShellCommand.None;
}

/// <summary>What an import will do. <see cref="ImportRules"/> fills it.</summary>
internal sealed class ImportPlan
{
    /// <summary>The objects to copy.</summary>
    public List<SavedObject> Objects { get; } = [];

    public List<(Component Component, SavedObject Object)> Replaced { get; } = [];

    /// <summary>The claims that the old cluster deletes as soon as their pods stop.</summary>
    public HashSet<SavedObject> Doomed { get; } = [];

    public List<Remark> Remarks { get; } = [];

    public List<AwaitedData> Awaited { get; } = [];

    /// <summary>The other claims, and the volumes without a claim.</summary>
    public List<ClaimEntry> LeftOut { get; } = [];

    /// <summary>What the user must run in the old cluster before stopping pods there.</summary>
    public List<(string Danger, string Command)> Safeguards { get; } = [];

    /// <summary>An import copies no data itself. It is complete when no claim waits any more.</summary>
    public ClaimAccount Account => new(LeftOut.Concat(Awaited.Select(data =>
        new ClaimEntry(data.Claim.Namespace, data.Claim.Name, ClaimOutcome.LeftOut, Reason: $"it waits for `{data.Command}`",
            IsProblem: true))));

    public void Note(RemarkKind kind, SavedObject item, string text) => Remarks.Add(new Remark(kind, $"{item}", text));
}
