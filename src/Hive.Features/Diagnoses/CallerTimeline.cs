using Hive.Api.History;
using Hive.Timeline;

namespace Hive.Features.Diagnoses;

/// <summary>The entries that one caller may see. Rights in a namespace do not reach an earlier one of the same name.</summary>
internal sealed class CallerTimeline(ITimeline all, EntryRights rights) : ITimeline
{
    public IEnumerable<TimelineEntry> Read(TimelineQuery query) => all.Read(query).Select(rights.Shown).OfType<TimelineEntry>();
}
