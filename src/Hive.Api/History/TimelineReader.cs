using Hive.Objects;
using Hive.Primitives;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>Reads the entries of a queen's timeline.</summary>
/// <param name="keeper">Null: the timeline is empty.</param>
internal sealed class TimelineReader(TimelineKeeper? keeper, StorageCodec codec) : ITimeline
{
    private const int SlotsAtOnce = 256;

    /// <summary>It has no gaps as entries, and may lack the changes of the last <see cref="TimelineLimits.WriteEvery"/>.</summary>
    public IEnumerable<TimelineEntry> Read(TimelineQuery query) =>
        SlotsOf(query, Position.End).Where(slot => slot.Type != RecordType.Thinned).TakeWhile(_ => query.Budget?.IsSpent != true)
            .Select(slot => EntryOf(slot, query.Budget)).OfType<TimelineEntry>();

    /// <summary>The records before a position that may be entries, newest first.</summary>
    public IEnumerable<Slot> SlotsOf(TimelineQuery query, Position before)
    {
        while (keeper?.Store.Look(index => index.Before(before, query).Take(SlotsAtOnce).ToArray()) is [.., var last] slots)
        {
            foreach (Slot slot in slots.Where(slot => slot.Type != RecordType.Unlisted)) yield return slot;
            before = last.Position;
        }
    }

    /// <summary>Null if the record has nothing to show, or cannot be read.</summary>
    public TimelineEntry? EntryOf(Slot slot, WorkBudget? budget) => keeper?.Store.Read(slot) is { } record
        ? RecordEntries.Of(RecordEncryption.RevealLines(record, codec.Keys), slot.Family, slot.Name, codec.Keys, budget)
        : null;
}
