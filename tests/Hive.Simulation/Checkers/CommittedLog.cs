using Hive.Queen.Core;
using Hive.Raft;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Hive.Store;

namespace Hive.Simulation.Checkers;

/// <summary>Where a command stands: in which entry, and at which place among the commands of that entry.</summary>
internal readonly record struct Place(LogIndex Index, int Position);

/// <summary>
/// The log on which all members must agree. The first member that applies an index defines the
/// entry, and all later ones are compared with it. Checks these promises: state machine safety
/// (thesis figure 3.2), only durable entries are applied, equal digests, no proposal is applied
/// twice, no rejected proposal is applied, and the order and clocks of entries.
/// </summary>
internal sealed class CommittedLog(KeyModel model)
{
    private readonly List<(Entry Entry, ulong Digest, long Revision)> _entries = [];
    private readonly Dictionary<SimMember, LogIndex> _applied = [];
    private readonly HashSet<ProposalHeader> _seen = [];
    private readonly HashSet<ProposalHeader> _refused = [];
    private readonly Dictionary<ProposalHeader, (Place Place, ApplyResult Result)> _places = [];
    private readonly Dictionary<ProposalHeader, IReadOnlyList<ProposalHeader>> _batches = [];
    private readonly RestartChecker _restarts = new();

    public LogIndex LastIndex => new((ulong)_entries.Count);

    public IReadOnlyList<(Entry Entry, ulong Digest, long Revision)> Entries => _entries;

    /// <summary>Called once for each command, when the first member applies it.</summary>
    public event Action<Entry, Command?, ApplyResult>? Committed;

    public void Started(SimMember member)
    {
        LogIndex index = _applied[member] = member.Store!.AppliedIndex;
        _restarts.Started(member, EntryAt(index));
    }

    public void Installed(SimMember member, LogIndex index)
    {
        _applied[member] = index;
        CompareDigest(member, index);
        _restarts.Reached(member, EntryAt(index));
    }

    public void Applied(SimMember member, Entry entry, ProposalHeader header, ReadOnlyMemory<byte> command, ApplyResult result)
    {
        Violation.Unless(entry.Index == _applied[member].Next, "applied-in-order",
            () => $"member {member.Id} applied {entry} after {_applied[member]}");
        Violation.Unless(member.HoldsDurably(entry), "applied-is-durable",
            () => $"member {member.Id} applied {entry}, which its disk does not hold");
        _applied[member] = entry.Index;
        if (entry.Index > LastIndex) Append(member, entry, header, command, result);
        var known = _entries[(int)entry.Index.Value - 1].Entry;
        Violation.Unless(known.SameAs(entry), "state-machine-safety",
            () => $"member {member.Id} applied {entry} where {known} was applied");
        CompareDigest(member, entry.Index);
        _restarts.Reached(member, entry);
    }

    /// <summary>Several proposals became one.</summary>
    public void Batched(ProposalHeader batch, IReadOnlyList<ProposalHeader> proposals) => _batches.Add(batch, proposals);

    /// <summary>A client was told that its proposal was not applied and will never be.</summary>
    public void Refused(ProposalHeader header)
    {
        _refused.Add(header);
        Violation.Unless(!_seen.Contains(header), "refused-means-no", () => $"{header} was refused and is in the log");
    }

    /// <summary>Where a proposal stands in the log, and what it came to; null when it is not there.</summary>
    public (Place Place, ApplyResult Result)? Find(ProposalHeader header) => _places.TryGetValue(header, out var at) ? at : null;

    /// <summary>The newest index whose state is not after the given revision.</summary>
    public long RevisionAt(LogIndex index) => index == LogIndex.Zero ? 1 : _entries[(int)index.Value - 1].Revision;

    private void Append(SimMember member, Entry entry, ProposalHeader header, ReadOnlyMemory<byte> command, ApplyResult result)
    {
        Violation.Unless(entry.Index == LastIndex.Next, "no-committed-entry-skipped",
            () => $"member {member.Id} applied {entry}, the log ends at {LastIndex}");
        if (_entries.Count > 0)
        {
            var before = _entries[^1].Entry;
            Violation.Unless(entry.Term >= before.Term, "terms-never-fall", () => $"{entry} after {before}");
            bool forward = entry.Stamp.Log >= before.Stamp.Log && entry.Stamp.Wall.Ticks >= before.Stamp.Wall.Ticks;
            Violation.Unless(forward, "clocks-never-go-back", () => $"{entry} {entry.Stamp} after {before.Stamp}");
        }
        _entries.Add((entry, member.Store!.Digest.Value, result.Revision.Value));
        if (Decode(command) is not BatchCommand batch)
        {
            Append(entry, 0, header, Decode(command), result);
            return;
        }
        var proposals = _batches[header];
        var results = (result.Result as CommandResults)?.Results ?? [];
        Violation.Unless(results.Length == proposals.Count && results.Length == batch.Commands.Length, "each-command-has-an-outcome",
            () => $"{entry}: {results.Length} outcomes of {proposals.Count}");
        Violation.Unless(_seen.Add(header), "proposed-once-applied-once", () => $"{header} is in the log twice, again at {entry}");
        for (int i = 0; i < results.Length; i++) Append(entry, i, proposals[i], Decode(batch.Commands[i]), results[i]);
    }

    private void Append(Entry entry, int position, ProposalHeader header, Command? command, ApplyResult result)
    {
        var place = new Place(entry.Index, position);
        if (header.Number != 0)
        {
            Violation.Unless(_seen.Add(header), "proposed-once-applied-once", () => $"{header} is in the log twice, again at {entry}");
            Violation.Unless(!_refused.Contains(header), "refused-means-no", () => $"{header} was refused and is in the log at {entry}");
            _places.Add(header, (place, result));
        }
        model.Apply(place, command, result);
        Committed?.Invoke(entry, command, result);
    }

    private Entry? EntryAt(LogIndex index) => index == LogIndex.Zero || index > LastIndex ? null : _entries[(int)index.Value - 1].Entry;

    private static Command? Decode(ReadOnlyMemory<byte> command) =>
        !command.IsEmpty && CommandCodec.TryDecode(command, out var decoded) ? decoded : null;

    private void CompareDigest(SimMember member, LogIndex index)
    {
        ulong digest = member.Store!.Digest.Value;
        ulong known = _entries[(int)index.Value - 1].Digest;
        Violation.Unless(digest == known, "equal-digests", () => $"member {member.Id} at {index}: {digest:x}, others {known:x}");
    }
}
