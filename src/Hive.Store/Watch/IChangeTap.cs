using System.Collections.Immutable;

namespace Hive.Store;

/// <summary>
/// Follows what a store applies, including what its state does not keep. It is called on the apply
/// thread, so it must not block or throw. The revisions of an installed snapshot are not reported.
/// </summary>
public interface IChangeTap
{
    /// <summary>Called for each changed key.</summary>
    bool Wants(ReadOnlySpan<byte> key);

    /// <summary>Called for each revision.</summary>
    /// <param name="author">Null if the log does not name one.</param>
    /// <param name="events">All changes of the revision if one of its keys is wanted. Otherwise empty.</param>
    void Committed(Revision revision, WallTime time, Author? author, ImmutableArray<StoreEvent> events);

    /// <summary>Called before the first entry of a term.</summary>
    /// <param name="before">The time of the entry before it. Zero if there is none.</param>
    void TermBegan(Term term, Revision revision, WallTime before, WallTime time);
}
