using System.Collections.Immutable;
using Hive.Queen.Archive;
using Hive.Queen.Core;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Shell;

/// <summary>Applies committed entries to a store, and collects the results that the core needs.</summary>
internal sealed class EntryApplier(KeyValueStore store, MemberId self, ulong incarnation)
{
    private readonly List<LeaseId> _changedSessions = [];

    /// <param name="applied">Called after each applied entry.</param>
    public AppliedBatch Apply(ImmutableArray<Entry> entries, Action<Entry>? applied = null)
    {
        var own = ImmutableArray.CreateBuilder<(ulong, ApplyResult)>();
        var firsts = ImmutableArray.CreateBuilder<(Term, Revision)>();
        long bytes = 0;
        _changedSessions.Clear();
        foreach (Entry entry in entries)
        {
            bytes += entry.ChargedBytes;
            ReadOnlyMemory<byte> command = AppliedEntry.CommandOf(entry.Kind, entry.Payload, out ProposalHeader header);
            bool isOwn = header.Origin == self && header.Incarnation == incarnation;
            ApplyResult result = store.Apply(entry.Index, entry.Term, entry.Stamp, command, answersBatch: isOwn);
            _changedSessions.AddRange(store.ChangedClientSessions);
            applied?.Invoke(entry);
            if (entry.Kind == EntryKind.Empty) firsts.Add((entry.Term, result.Revision));
            if (isOwn) own.Add((header.Number, result));
        }
        return new AppliedBatch(entries[^1].Index, bytes, own.DrainToImmutable(), firsts.DrainToImmutable(), store.NextDeadline)
        {
            Sessions = StoredSessions.Of(store, _changedSessions),
        };
    }
}
