using System.Collections.Immutable;
using Hive.Raft;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// Proposals of this member whose result is not yet known. A proposal is repeated only if the last
/// attempt was certainly not appended and never will be. If this cannot be known, the caller gets
/// the answer "unknown".
/// </summary>
internal sealed class PendingProposals(RaftNode raft, QueenLimits limits, ClusterLevel cluster, Action<CoreAnswer> answer)
{
    private enum Place : byte { Parked, Appended, Forwarded, Done }

    private sealed class Proposal(ulong number, ReadOnlyMemory<byte> payload, bool leaderOnly, TimeSpan deadline)
    {
        public ulong Number { get; } = number;
        public ReadOnlyMemory<byte> Payload { get; set; } = payload;
        public bool LeaderOnly { get; } = leaderOnly;
        public TimeSpan Deadline { get; } = deadline;
        public Place Place { get; set; } = Place.Parked;

        /// <summary>If appended: the entry's term. If forwarded: this member's term at that time.</summary>
        public Term Term { get; set; }

        /// <summary>
        /// Identifies the last attempt, so that a late refusal of an earlier attempt is not applied
        /// to this one.
        /// </summary>
        public ulong Tag { get; set; }

        /// <summary>
        /// True if no member could append the attempt in a later term. Decided when it was forwarded: the leader may have got a newer
        /// version since then.
        /// </summary>
        public bool EndsWithTerm { get; set; }
    }

    private readonly Queue<Proposal> _byAge = new();
    private readonly Dictionary<ulong, Proposal> _byNumber = [];
    private readonly Dictionary<ulong, Proposal> _byTag = [];
    private ulong _lastTag;
    private int _parked;
    private long _bytes;

    public int Count => _byNumber.Count;

    public bool IsPending(ulong number) => _byNumber.ContainsKey(number);

    public void Propose(ulong number, ReadOnlyMemory<byte> payload, bool leaderOnly, TimeSpan now)
    {
        if (payload.Length > limits.CommandBytes)
        {
            answer(new CoreAnswer(number, QueenCode.TooLarge));
            return;
        }
        if (_byNumber.Count >= limits.Waiters || (_bytes > 0 && _bytes + payload.Length > limits.WaiterBytes))
        {
            answer(new CoreAnswer(number, QueenCode.TooManyRequests));
            return;
        }
        var proposal = new Proposal(number, payload, leaderOnly, now + limits.RequestTimeout);
        _byNumber.Add(number, proposal);
        _byAge.Enqueue(proposal);
        _bytes += payload.Length;
        _parked++;
        Try(proposal);
    }

    /// <summary>Reports the result of one of this member's proposals after its entry was applied.</summary>
    public void Applied(ulong number, ApplyResult result)
    {
        // If the number is unknown, the caller's time-out has already passed.
        if (_byNumber.TryGetValue(number, out Proposal? proposal)) Finish(proposal, new CoreAnswer(number, QueenCode.Ok, result));
    }

    /// <summary>
    /// The leader did not append this attempt. The next tick tries again, because the new leader
    /// may be known by then.
    /// </summary>
    public void Refused(ulong tag)
    {
        if (_byTag.TryGetValue(tag, out Proposal? proposal) && proposal.Place == Place.Forwarded) Park(proposal);
    }

    /// <summary>
    /// The first entry of a term was applied, so all committed entries of older terms come before
    /// it. A proposal that was appended or forwarded in an older term, and was not seen applied, is
    /// lost for certain. Only a leader of an earlier version could still append a forwarded one.
    /// </summary>
    public void FirstOfTermApplied(Term term)
    {
        foreach (Proposal proposal in _byAge)
        {
            if (proposal.Term >= term || proposal.Place is not (Place.Appended or Place.Forwarded)) continue;
            if (proposal.LeaderOnly) Finish(proposal, new CoreAnswer(proposal.Number, QueenCode.NoLeader));
            else if (proposal.EndsWithTerm) Park(proposal);
            else Finish(proposal, new CoreAnswer(proposal.Number, QueenCode.LeaderChanged));
        }
        TryParked();
    }

    /// <summary>
    /// A snapshot replaced entries that were never applied here one by one. They may have contained
    /// proposals of this member, so the results of those are unknown.
    /// </summary>
    public void Installed()
    {
        foreach (Proposal proposal in _byAge)
        {
            if (proposal.Place is Place.Appended or Place.Forwarded)
            {
                Finish(proposal, new CoreAnswer(proposal.Number, QueenCode.LeaderChanged));
            }
        }
    }

    /// <summary>Sends proposals that were waiting for a leader.</summary>
    public void TryParked()
    {
        if (raft.Leader.IsNone || _parked == 0) return;
        foreach (Proposal proposal in _byAge)
        {
            if (proposal.Place == Place.Parked) Try(proposal);
        }
    }

    /// <summary>Answers proposals that have waited too long, and removes finished ones.</summary>
    public void Expire(TimeSpan now)
    {
        while (_byAge.TryPeek(out Proposal? oldest))
        {
            if (oldest.Place != Place.Done)
            {
                if (oldest.Deadline > now) return;
                Finish(oldest, new CoreAnswer(oldest.Number, oldest.Place == Place.Parked ? QueenCode.NoLeader : QueenCode.TimedOut));
            }
            _byAge.Dequeue();
        }
    }

    private void Try(Proposal proposal)
    {
        if (proposal.LeaderOnly && raft.Role != RaftRole.Leader)
        {
            Finish(proposal, new CoreAnswer(proposal.Number, QueenCode.NoLeader));
            return;
        }
        if (!cluster.Allows(proposal.Payload))
        {
            Finish(proposal, new CoreAnswer(proposal.Number, QueenCode.NoLeader) { IsUnknownToMembers = true });
            return;
        }
        ulong tag = ++_lastTag;
        ProposeResult result = raft.Propose(proposal.Payload, tag);
        switch (result.Outcome)
        {
            case ProposeOutcome.Appended:
                Leave(proposal, Place.Appended, result.Term, endsWithTerm: true);
                break;
            case ProposeOutcome.Forwarded:
                // A leader of the first level also appends proposals that were forwarded in an earlier term.
                Leave(proposal, Place.Forwarded, raft.Term, endsWithTerm: cluster.Level >= FormatLevel.Batches);
                proposal.Tag = tag;
                _byTag.Add(tag, proposal);
                break;
            case ProposeOutcome.TooManyUncommitted:
                Finish(proposal, new CoreAnswer(proposal.Number, QueenCode.TooManyRequests));
                break;
            case ProposeOutcome.NoLeader or ProposeOutcome.Transferring when !proposal.LeaderOnly:
                break;
            default:
                Finish(proposal, new CoreAnswer(proposal.Number, QueenCode.NoLeader));
                break;
        }
    }

    private void Leave(Proposal proposal, Place place, Term term, bool endsWithTerm)
    {
        _parked--;
        (proposal.Place, proposal.Term, proposal.EndsWithTerm) = (place, term, endsWithTerm);
    }

    private void Park(Proposal proposal)
    {
        _parked++;
        _byTag.Remove(proposal.Tag);
        (proposal.Place, proposal.Tag) = (Place.Parked, 0);
    }

    private void Finish(Proposal proposal, CoreAnswer with)
    {
        Invariant.Check(proposal.Place != Place.Done);
        if (proposal.Place == Place.Parked) _parked--;
        _byNumber.Remove(proposal.Number);
        if (proposal.Tag != 0) _byTag.Remove(proposal.Tag);
        proposal.Place = Place.Done;
        _bytes -= proposal.Payload.Length;
        proposal.Payload = default;
        answer(with);
    }
}
