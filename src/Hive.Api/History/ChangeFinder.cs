using Hive.Objects;
using Hive.Primitives;
using Hive.Timeline;

namespace Hive.Api.History;

/// <summary>Finds the writes around one write that belong to the same change. It does not check rights.</summary>
internal sealed class ChangeFinder(TimelineStore store, StorageCodec codec, WorkBudget budget)
{
    /// <summary>Maximum number of records that a search passes in each direction.</summary>
    private const int MostPassed = 10_000;

    private const int SlotsAtOnce = 64;

    /// <summary>Only the author of a record is decoded, which costs less than a comparison of its versions.</summary>
    private const int BytesPerStep = 16 * WorkBudget.BytesPerStep;

    private static readonly TimelineQuery Everything = new();

    /// <summary>Returns the oldest first. Empty if the revision has no write.</summary>
    public Slot[] Find(long revision)
    {
        IEnumerable<Slot> ofRevision = Pass(Position.After(revision), isForward: false).TakeWhile(slot => slot.Revision == revision);
        return ofRevision.FirstOrDefault(slot => slot.IsWrite) is { } write ? Find(write) : [];
    }

    /// <summary>Returns the oldest first.</summary>
    public Slot[] Find(Slot write)
    {
        if (WriterOf(write) == Writer.Nobody) return [write];
        Slot[] earlier = [.. Follow(write, isForward: false).Reverse()];

        // The beginning is out of reach, so the division would depend on the write that was asked for.
        if (earlier.Length == ChangeGrouping.MostWrites) return [write];
        Slot[] near = [.. earlier, write, .. Follow(write, isForward: true)];
        long[] numbers = ChangeGrouping.Number([.. near.Select(Describe)]);
        long own = numbers[Array.IndexOf(near, write)];
        Slot[] change = [.. near.Where((_, at) => numbers[at] == own)];
        return change.Length > ChangeGrouping.MostWrites ? [write] : change;
    }

    private static GroupedWrite Describe(Slot slot) =>
        new(slot.Writer, slot.Revision, slot.Time, slot.Key, slot.Type == RecordType.Deleted);

    /// <summary>The next writes of the same writer, up to its first long pause or the start of a command of Helm.</summary>
    private IEnumerable<Slot> Follow(Slot start, bool isForward)
    {
        (Slot last, int count) = (start, 0);
        foreach (Slot slot in Pass(start.Position, isForward).Take(MostPassed))
        {
            if (!isForward && last.Writer.Kind == WriterKind.ReleaseStart) yield break;
            if ((slot.Time - last.Time).Duration() > start.Writer.LongestPause || count == ChangeGrouping.MostWrites) yield break;
            if (!slot.IsWrite || WriterOf(slot).Identity != start.Writer.Identity) continue;
            (last, count) = (slot, count + 1);
            budget.Charge(1);
            yield return slot;
        }
    }

    private IEnumerable<Slot> Pass(Position from, bool isForward)
    {
        Slot[] Next(TimelineIndex index) => [.. (isForward ? index.After(from) : index.Before(from, Everything)).Take(SlotsAtOnce)];

        while (store.Look(Next) is [.., var last] slots)
        {
            budget.Charge(SlotsAtOnce / 4);
            foreach (Slot slot in slots) yield return slot;
            from = last.Position;
        }
    }

    private Writer WriterOf(Slot write)
    {
        if (write.Writer.Kind != WriterKind.Unread) return write.Writer;
        budget.Charge(write.Place.Length / BytesPerStep);
        if (store.Read(write) is not { } record) return Writer.Nobody;
        return write.Writer = RecordEntries.WriterOf(record, write, codec.Keys);
    }
}
