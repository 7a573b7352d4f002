namespace Hive.Diagnoses;

/// <summary>An entry of the timeline that may be behind a trouble.</summary>
/// <param name="Fields">Those of its changes that matter.</param>
/// <param name="Later">The number of later changes of the object. An undo takes them back, too.</param>
internal sealed record Suspect(TimelineEntry Entry, IReadOnlyList<FieldChange> Fields, int Later = 0);

/// <summary>The result of a search in the timeline.</summary>
internal sealed record Blame(Since? Since, Undo? Undo, IReadOnlyList<string> Evidence)
{
    public static Blame Nobody { get; } = new(null, null, []);

    public Blame With(IEnumerable<string> evidence) => this with { Evidence = [.. evidence, .. Evidence] };
}
