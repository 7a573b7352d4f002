namespace Hive.Diagnoses;

/// <summary>An entry of the timeline that may be behind a trouble.</summary>
/// <param name="Fields">Those of its changes that matter.</param>
/// <param name="Later">The number of later changes of the object. An undo takes them back, too.</param>
internal sealed record Suspect(TimelineEntry Entry, IReadOnlyList<FieldChange> Fields, int Later = 0)
{
    /// <summary>What the author did, if the changed fields would not tell it well.</summary>
    public string? Deed { get; init; }
}

/// <summary>The result of a search in the timeline.</summary>
internal sealed record Blame(Since? Since, Undo? Undo, IReadOnlyList<string> Evidence)
{
    public static Blame Nobody { get; } = new(null, null, []);

    /// <summary>The entry that <see cref="Since"/> tells.</summary>
    public TimelineEntry? Entry { get; init; }

    /// <summary>No change may be blamed, because there are several suspects, or one may be the repair.</summary>
    public bool IsFinal { get; init; }

    /// <summary>Other writes of the same command could be the cause too, so <see cref="Since"/> must name only the command.</summary>
    public bool HasRivals { get; init; }

    /// <summary>Replaces the remedy of the rule.</summary>
    public string? Remedy { get; init; }

    public static Blame Open(params IEnumerable<string> reasons) => Nobody.With(reasons) with { IsFinal = true };

    /// <summary>A deeper cause that the change shows. Its cause and remedy replace those of the trouble.</summary>
    public Finding? Explanation { get; init; }

    public Blame With(IEnumerable<string> evidence) => this with { Evidence = [.. evidence, .. Evidence] };
}
