namespace Hive.Timeline;

/// <summary>The first entry of a term, as the store reports it.</summary>
/// <param name="Before">The time of the entry before it. Null if there is none.</param>
public sealed record AppliedTerm(Term Term, long Revision, DateTimeOffset? Before, DateTimeOffset Time);

/// <summary>Derives elections and times without a majority from the log, so that all queens agree on them.</summary>
public static class Elections
{
    /// <summary>
    /// A pause of the log of this length is a time without a majority. A working cluster writes every
    /// 3.5 s, because its leader records the time.
    /// </summary>
    public static readonly TimeSpan Outage = TimeSpan.FromSeconds(5);

    /// <param name="leader">The name of the term's leader. Null if unknown.</param>
    public static IEnumerable<TimelineRecord> Of(AppliedTerm began, string? leader)
    {
        if (began.Before is { } before && began.Time - before >= Outage)
        {
            var head = new RecordHead(Position.OfTerm(began.Revision, began.Term, 0), before, RecordType.NoMajority, "");
            yield return new TimelineRecord(head) { Summary = $"the queens had no majority for {Length(began.Time - before)}" };
        }
        yield return new TimelineRecord(new RecordHead(Position.OfTerm(began.Revision, began.Term, 1), began.Time, RecordType.Elected, ""))
        {
            Summary = $"{leader ?? "a queen"} became the leader in term {began.Term.Value}",
        };
    }

    /// <summary>Such as <c>40 s</c>, <c>12 min</c> or <c>5 h</c>.</summary>
    public static string Length(TimeSpan span) => span.TotalSeconds < 120 ? $"{(long)span.TotalSeconds} s"
        : span.TotalMinutes < 120 ? $"{(long)span.TotalMinutes} min"
        : $"{(long)span.TotalHours} h";
}
