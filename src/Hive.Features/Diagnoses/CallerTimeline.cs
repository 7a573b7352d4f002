using Hive.Api.History;
using Hive.Primitives;
using Hive.Timeline;

namespace Hive.Features.Diagnoses;

/// <summary>The entries that one caller may see. Rights in a namespace do not reach an earlier one of the same name.</summary>
internal sealed class CallerTimeline(ITimeline all, EntryRights rights) : ITimeline
{
    /// <summary>False for a client that cannot take a whole change back. Its diagnoses then name single writes.</summary>
    public bool HasChanges { get; init; } = true;

    public IEnumerable<TimelineEntry> Read(TimelineQuery query) => all.Read(query).Select(rights.Shown).OfType<TimelineEntry>();

    public IReadOnlyList<TimelineEntry> ReadChange(long revision, WorkBudget budget) =>
        HasChanges ? [.. all.ReadChange(revision, budget).Select(rights.Shown).OfType<TimelineEntry>()] : [];
}
