using System.Collections.Immutable;

namespace Hive.Timeline;

/// <summary>The revisions after <paramref name="After"/> up to <paramref name="Last"/>, and the time in which they were made.</summary>
public readonly record struct RevisionSpan(long After, long Last, DateTimeOffset Since, DateTimeOffset Until)
{
    public bool Overlaps(long after, long last) => Math.Max(After, after) < Math.Min(Last, last);
}

/// <summary>The revisions of which a queen has all records. Immutable.</summary>
/// <param name="Spans">In order, with a gap between each two.</param>
public sealed record Coverage(ImmutableArray<RevisionSpan> Spans)
{
    /// <summary>With more spans, the oldest are forgotten.</summary>
    public const int MostSpans = 1000;

    public static readonly Coverage None = new([]);

    public RevisionSpan? Oldest => Spans is [var first, ..] ? first : null;

    public RevisionSpan? Newest => Spans is [.., var last] ? last : null;

    /// <summary>The gaps between the spans, oldest first.</summary>
    public IEnumerable<RevisionSpan> Gaps =>
        Spans.Zip(Spans.Skip(1), (earlier, later) => new RevisionSpan(earlier.Last, later.After, earlier.Until, later.Since));

    /// <summary>True if no revision after the first number up to the second is missing.</summary>
    public bool Has(long after, long last) => after >= last || Spans.Any(span => span.After <= after && last <= span.Last);

    public Coverage With(RevisionSpan added)
    {
        var apart = new List<RevisionSpan>();
        foreach (RevisionSpan span in Spans)
        {
            if (span.Last < added.After || span.After > added.Last)
            {
                apart.Add(span);
                continue;
            }
            RevisionSpan first = span.After <= added.After ? span : added, last = span.Last >= added.Last ? span : added;
            added = new RevisionSpan(first.After, last.Last, first.Since, last.Until);
        }
        return new([.. apart.Append(added).OrderBy(span => span.After).TakeLast(MostSpans)]);
    }

    public Coverage Without(RevisionSpan lost) => new([.. Spans.SelectMany(span => !span.Overlaps(lost.After, lost.Last)
        ? [span]
        : new[] { span with { Last = lost.After, Until = lost.Since }, span with { After = lost.Last, Since = lost.Until } }
            .Where(part => part.After < part.Last))]);

    /// <summary>Forgets all before a revision and a time. The newest span stays, even if it becomes empty.</summary>
    public Coverage From(long revision, DateTimeOffset time) => new([.. Spans
        .Where(span => span == Newest || (span.Last > revision && span.Until >= time))
        .Select(span => span with { After = Math.Clamp(revision, span.After, span.Last), Since = span.Since > time ? span.Since : time })]);
}
