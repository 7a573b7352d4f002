using System.Buffers;
using System.Collections.Immutable;

namespace Hive.Store;

/// <summary>
/// An independent store that starts with the content of another store at one revision. Writes
/// affect only the branch. Its time advances only on request.
/// </summary>
public sealed class StoreBranch
{
    private readonly ArrayBufferWriter<byte> _entry = new();

    private StoreBranch(Term term, Stamp now) => (Term, Now) = (term, now);

    public KeyValueStore Store { get; } = new();

    public Term Term { get; private set; }

    public Stamp Now { get; private set; }

    /// <summary>
    /// Copies the keys with any of the prefixes. They keep their mod revisions and leases. Creation
    /// revisions and older versions are not copied.
    /// </summary>
    /// <param name="at">Zero: the newest revision. Errors: Compacted, FutureRevision.</param>
    public static StoreError TryMake(
        StoreSnapshot source, Revision at, IEnumerable<ReadOnlyMemory<byte>> prefixes, out StoreBranch? branch,
        CancellationToken cancellation = default)
    {
        branch = null;
        var revision = at == Revision.Zero ? source.Revision : at;
        var pairs = new List<KeyValue>();
        foreach (var prefix in prefixes)
        {
            var error = source.Scan(prefix, End(prefix.Span), revision, out var found);
            if (error != StoreError.None) return error;
            pairs.AddRange(found);
        }
        branch = new StoreBranch(source.AppliedTerm, (revision == source.Revision ? null : source.StampOf(revision)) ?? source.Stamp);
        branch.Fill(source, pairs, cancellation);
        branch.Apply(new AdvanceRevisionCommand(revision));
        return StoreError.None;
    }

    public ApplyResult Apply(Command command)
    {
        _entry.Clear();
        CommandCodec.Encode(command, _entry);
        return Store.Apply(Store.AppliedIndex.Next, Term, Now, _entry.WrittenMemory);
    }

    /// <summary>Starts a new term, as a new leader does with its first entry.</summary>
    public void BeginTerm()
    {
        Term = Term.Next;
        Store.Apply(Store.AppliedIndex.Next, Term, Now, default);
    }

    /// <summary>Advances the branch's time. Leases that are due by then end.</summary>
    public void Advance(TimeSpan span)
    {
        Now = new Stamp(Now.Log + span, new WallTime(Now.Wall.Ticks + span.Ticks));
        Apply(new TickCommand());
    }

    /// <summary>
    /// Writes the pairs in the order of their mod revisions. Pairs of the same revision are written
    /// together.
    /// </summary>
    private void Fill(StoreSnapshot source, List<KeyValue> pairs, CancellationToken cancellation)
    {
        var leases = new SortedSet<LeaseId>();
        foreach (var pair in pairs)
        {
            if (pair.Lease == default || !leases.Add(pair.Lease)) continue;
            if (source.FindLease(pair.Lease) is { } lease) Apply(new LeaseGrantCommand(lease.Lease, lease.GrantedSeconds));
            else leases.Remove(pair.Lease);
        }
        foreach (var together in pairs.GroupBy(pair => pair.ModRevision).OrderBy(group => group.Key))
        {
            Apply(new AdvanceRevisionCommand(new Revision(together.Key.Value - 1)));
            foreach (var some in together.Chunk(StoreLimits.OperationsPerTransaction))
            {
                cancellation.ThrowIfCancellationRequested();
                var puts = some.Select(
                    pair => (Operation)new PutOperation(pair.Key, pair.Value, leases.Contains(pair.Lease) ? pair.Lease : default));
                Apply(new MutateCommand(new TxnOperation([], [.. puts], [])));
            }
        }
    }

    private static byte[] End(ReadOnlySpan<byte> prefix)
    {
        byte[] end = prefix.ToArray();
        end[^1]++;
        return end;
    }
}
