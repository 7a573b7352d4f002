using Hive.Timeline;

namespace Hive.Api.Diagnoses;

/// <summary>The timeline of a server that keeps none.</summary>
internal sealed class EmptyTimeline : ITimeline
{
    public IEnumerable<TimelineEntry> Read(TimelineQuery query) => [];
}
