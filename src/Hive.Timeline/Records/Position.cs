using System.Globalization;

namespace Hive.Timeline;

/// <summary>Identifies and orders the records of the timeline. Every queen gives a record the same position.</summary>
/// <param name="Sequence">The order within the revision.</param>
public readonly record struct Position(long Revision, long Sequence) : IComparable<Position>
{
    /// <summary>The most records that one change of one key yields.</summary>
    public const int PerChange = 256;

    private const long AfterChanges = 1L << 40;

    public static readonly Position End = new(long.MaxValue, long.MaxValue);

    /// <param name="change">The index of the change in its revision.</param>
    public static Position OfChange(long revision, int change, int record) => new(revision, ((long)change * PerChange) + record);

    /// <summary>After the changes of a revision, and before the elections that followed it.</summary>
    public static Position After(long revision) => new(revision, AfterChanges);

    /// <param name="record">0 or 1.</param>
    public static Position OfTerm(long revision, Term term, int record) =>
        new(revision, AfterChanges + 1 + ((long)term.Value * 2) + record);

    public static bool operator <(Position left, Position right) => left.CompareTo(right) < 0;
    public static bool operator >(Position left, Position right) => left.CompareTo(right) > 0;
    public static bool operator <=(Position left, Position right) => left.CompareTo(right) <= 0;
    public static bool operator >=(Position left, Position right) => left.CompareTo(right) >= 0;

    /// <summary>Reads the form of <see cref="ToString"/>.</summary>
    public static Position? Parse(string text) => text.Split('-') is [var first, var second]
        && long.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out long revision)
        && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out long sequence)
            ? new Position(revision, sequence)
            : null;

    public int CompareTo(Position other) =>
        Revision != other.Revision ? Revision.CompareTo(other.Revision) : Sequence.CompareTo(other.Sequence);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Revision}-{Sequence}");
}
