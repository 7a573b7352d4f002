using System.Collections.Immutable;
using Hive.Store.State;

namespace Hive.Store.Apply;

/// <summary>Executes commands, with one method for each kind.</summary>
internal sealed class CommandExecutor(StateWriter writer)
{
    private readonly OperationExecutor _operations = new(writer);
    private readonly RememberedRequests _requests = new(writer);
    private readonly OperationResult[] _single = new OperationResult[1];

    /// <summary>
    /// The result of a command. The revision is set if the answer must carry another revision than
    /// the current one, as for a repeated request.
    /// </summary>
    public readonly record struct Outcome(StoreError Error, OperationResult? Result = null, long AnsweredAt = 0);

    /// <summary>If false, the results of the commands in a batch are not created.</summary>
    public bool AnswersBatches { get; set; } = true;

    /// <summary>
    /// Called for each new revision, with the number of its changes and its author. One entry makes several
    /// revisions if leases end with it, or if it is a batch.
    /// </summary>
    public Action<int, Author?>? Committed { get; init; }

    /// <summary>Does the same as <see cref="Execute"/> with the decoded command.</summary>
    public Outcome Execute(in PlainPut put)
    {
        if (!put.Record.IsEmpty && VersionOf(put.Record) != put.RecordVersion) return new Outcome(StoreError.GuardFailed);
        writer.Put(put.Key, put.Value, lease: 0);
        Commit();
        return new Outcome(StoreError.None, PutResult.NothingBefore);
    }

    public Outcome Execute(Command command) => command switch
    {
        MutateCommand mutate => Mutate(mutate),
        CompactCommand compact => Compact(compact),
        LeaseGrantCommand grant => Grant(grant),
        LeaseRevokeCommand revoke => Revoke(revoke),
        LeaseRenewCommand renew => Renew(renew.Leases, adopts: false),
        SessionOpenCommand open => OpenSession(open),
        SessionAdoptCommand adopt => Renew(adopt.Leases, adopts: true),
        ClientSessionAdoptCommand adopt => AdoptClientSessions(adopt.Leases),
        ClientSessionEndCommand end => EndClientSession(end),
        ControlBatchCommand batch => Batch(batch),
        SetRetentionCommand set => SetRetention(set),
        SetRecordCommand set => SetRecord(set),
        RestoreCommand restore => Restore(restore),
        AdvanceRevisionCommand advance => AdvanceRevision(advance),
        BatchCommand batch => EachByItself(batch),
        GuardedCommand guarded => Holds(guarded.Guard) ? Execute(guarded.Inner) : new Outcome(StoreError.GuardFailed),
        TickCommand => default,
        _ => throw Invariant.Fail($"unknown command {command.GetType()}"),
    };

    /// <summary>The outcome as the caller of apply gets it, with the revision that the store has now.</summary>
    public ApplyResult Answer(in Outcome outcome)
    {
        ref var roots = ref writer.Roots;
        return new ApplyResult(roots.AppliedIndex, roots.AppliedTerm,
            new Revision(outcome.AnsweredAt != 0 ? outcome.AnsweredAt : roots.Revision), outcome.Error, outcome.Result);
    }

    /// <summary>
    /// Ends all leases that are due, in order of their deadlines, each in its own revision.
    /// </summary>
    /// <param name="last">Stop at this revision. Returns false if a lease with keys is left because of it.</param>
    public bool EndDueLeases(Revision? last)
    {
        for (var ended = 0; ended < StoreLimits.LeasesEndedPerApply; ended++)
        {
            if (!writer.Roots.Deadlines.TryFirst(out var due) || due.At > writer.Now) return true;
            if (writer.Roots.Revision >= last?.Value && writer.HoldsKeys(due.Id)) return false;
            writer.EndLease(due.Id);
            Commit();
        }
        return true;
    }

    private Outcome EachByItself(BatchCommand batch)
    {
        var results = AnswersBatches ? ImmutableArray.CreateBuilder<ApplyResult>(batch.Commands.Length) : null;
        foreach (var encoded in batch.Commands)
        {
            Outcome outcome;
            if (CommandCodec.TryReadPlainPut(encoded, out var put)) outcome = Execute(put);
            else
            {
                var command = CommandCodec.DecodeCommitted(encoded, writer.Roots.AppliedIndex);
                outcome = command is null or BatchCommand ? new Outcome(StoreError.Malformed) : Execute(command);
            }
            results?.Add(Answer(outcome));
        }
        return new Outcome(StoreError.None, results is null ? null : new CommandResults(results.MoveToImmutable()));
    }

    private Outcome Mutate(MutateCommand mutate)
    {
        if (mutate.RequestId != default && _requests.TryFind(mutate.RequestId, out var remembered))
        {
            return new Outcome(remembered.Error, ResultCodec.Decode(remembered.Answer), remembered.Revision);
        }
        var error = OperationRules.Check(mutate.Operation);
        _single[0] = null!;
        if (error == StoreError.None) error = _operations.Execute([mutate.Operation], _single);
        if (writer.HasChanges && !mutate.Bumps.IsDefaultOrEmpty)
        {
            foreach (var hidden in mutate.Bumps) writer.Bump(hidden.Span);
        }
        Commit(mutate.Author);
        if (mutate.RequestId != default) _requests.Add(mutate.RequestId, error, _single[0]);
        return new Outcome(error, _single[0]);
    }

    private Outcome Compact(CompactCommand compact)
    {
        ref var roots = ref writer.Roots;
        if (compact.At.Value <= roots.CompactedAt) return new Outcome(StoreError.Compacted);
        if (compact.At.Value > roots.Revision) return new Outcome(StoreError.FutureRevision);
        roots.CompactedAt = compact.At.Value;
        return default;
    }

    private Outcome Grant(LeaseGrantCommand grant)
    {
        if (grant.Lease.IsNone || grant.TimeToLiveSeconds <= 0) return new Outcome(StoreError.Malformed);
        if (grant.TimeToLiveSeconds > StoreLimits.MaxLeaseSeconds) return new Outcome(StoreError.LeaseTimeToLiveTooLarge);
        // A lease that is due but not yet ended still exists, because its keys still exist.
        if (writer.Roots.Leases.TryFind(new LeaseOrder(), grant.Lease.Value, out _)) return new Outcome(StoreError.LeaseExists);
        var deadline = grant.IsClientSession ? Lease.NeverSince(writer.Roots.AppliedIndex) : Deadline(grant.TimeToLiveSeconds);
        writer.SetLease(new Lease(grant.Lease.Value, grant.TimeToLiveSeconds, deadline));
        return new Outcome(StoreError.None, new LeaseResult(grant.Lease, grant.TimeToLiveSeconds));
    }

    private Outcome Revoke(LeaseRevokeCommand revoke)
    {
        if (!writer.TryFindLease(revoke.Lease.Value, out var lease)) return new Outcome(StoreError.LeaseNotFound);
        writer.EndLease(lease.Id);
        Commit();
        return new Outcome(StoreError.None, new LeaseResult(revoke.Lease, lease.Seconds));
    }

    private Outcome OpenSession(SessionOpenCommand open)
    {
        var granted = Grant(new LeaseGrantCommand(open.Lease, open.TimeToLiveSeconds));
        if (granted.Error != StoreError.None) return granted;
        Renew(open.Lease, adopts: true);
        var written = Mutate(new MutateCommand(open.Operation));
        if (!writer.HoldsKeys(open.Lease.Value)) writer.EndLease(open.Lease.Value);
        return written;
    }

    private Outcome Renew(ImmutableArray<LeaseId> leases, bool adopts)
    {
        var granted = ImmutableArray.CreateBuilder<long>(leases.Length);
        foreach (var id in leases) granted.Add(Renew(id, adopts));
        return new Outcome(StoreError.None, new LeaseRenewResult(granted.MoveToImmutable()));
    }

    private long Renew(LeaseId id, bool adopts)
    {
        if (!writer.TryFindLease(id.Value, out var lease)) return 0;
        if (lease.IsSession || lease.IsClientSession) return LeaseRenewResult.AskLeader;
        writer.SetLease(lease with { Deadline = adopts ? Lease.Never : Deadline(lease.Seconds) });
        return adopts ? LeaseRenewResult.AskLeader : lease.Seconds;
    }

    private Outcome AdoptClientSessions(ImmutableArray<LeaseId> leases) =>
        new(StoreError.None, new LeaseRenewResult([.. leases.Select(AdoptClientSession)]));

    /// <summary>Counts as a renewal, because each leader gives the session its full time after this entry.</summary>
    private long AdoptClientSession(LeaseId id)
    {
        if (!writer.TryFindLease(id.Value, out var lease)) return 0;
        if (lease.IsSession || lease.IsClientSession) return LeaseRenewResult.AskLeader;
        writer.SetLease(lease with { Deadline = Lease.NeverSince(writer.Roots.AppliedIndex) });
        return lease.Seconds;
    }

    private Outcome EndClientSession(ClientSessionEndCommand end)
    {
        var exists = writer.TryFindLease(end.Lease.Value, out var lease) && lease.IsClientSession;
        var isMeant = exists && lease.AsClientSession.Opened == end.Opened;
        return isMeant ? Revoke(new LeaseRevokeCommand(end.Lease)) : new Outcome(StoreError.LeaseNotFound);
    }

    private Outcome SetRecord(SetRecordCommand set)
    {
        var version = VersionOf(set.Name.Span);
        if (version != set.ExpectedVersion) return new Outcome(StoreError.None, new RecordResult(false, version));
        var removes = set.Value.IsEmpty;
        if (version != 0 || !removes) writer.SetRecord(new SideRecord(set.Name.ToArray(), version + 1, set.Value.ToArray()));
        return new Outcome(StoreError.None, new RecordResult(true, removes ? 0 : version + 1));
    }

    private Outcome SetRetention(SetRetentionCommand set)
    {
        if (set.Retention.Age > StoreLimits.RetentionAge || set.Retention.PercentOfLive > StoreLimits.RetentionPercent)
        {
            return new Outcome(StoreError.Malformed);
        }
        writer.Roots.Retention = set.Retention;
        return default;
    }

    private Outcome Restore(RestoreCommand restore)
    {
        var error = new RangeRestore(writer).Run(restore, out var result);
        Commit();
        return new Outcome(error, result);
    }

    private Outcome AdvanceRevision(AdvanceRevisionCommand advance)
    {
        if (advance.To.Value > StoreLimits.HighestAdvance) return new Outcome(StoreError.Malformed);
        if (advance.To.Value <= writer.Roots.Revision) return default;
        writer.AdvanceTo(advance.To.Value);
        Commit();
        return default;
    }

    /// <summary>
    /// Refuses the whole batch if its author led another term than this entry's term. Otherwise
    /// executes the transactions in order, each on the state that the previous ones made.
    /// Everything that commits becomes one revision.
    /// </summary>
    private Outcome Batch(ControlBatchCommand batch)
    {
        var outcomes = ImmutableArray.CreateBuilder<DecisionOutcome>(batch.Transactions.Length);
#if HIVE_FAULTS
        if (KnownFault.Is(KnownFault.ControlWithoutFence) && batch.Header.Leadership != writer.Roots.AppliedTerm)
        {
            batch = new ControlBatchCommand(batch.Header with { Leadership = writer.Roots.AppliedTerm }, [.. batch.Transactions.Select(t => t with { Guards = [] })]);
        }
#endif
        if (batch.Header.Leadership != writer.Roots.AppliedTerm)
        {
            for (var i = 0; i < batch.Transactions.Length; i++) outcomes.Add(DecisionOutcome.Fenced);
            return new Outcome(StoreError.Fenced, new ControlBatchResult(outcomes.MoveToImmutable()));
        }
        foreach (var transaction in batch.Transactions) outcomes.Add(Decide(transaction));
        Commit(Author.Hive);
        return new Outcome(StoreError.None, new ControlBatchResult(outcomes.MoveToImmutable()));
    }

    private DecisionOutcome Decide(GuardedTransaction transaction)
    {
        foreach (var guard in transaction.Guards)
        {
            if (!Holds(guard)) return DecisionOutcome.Conflict;
        }
        if (OperationRules.Check(transaction.Writes) != StoreError.None) return DecisionOutcome.Refused;
        if (_operations.Execute(transaction.Writes.AsSpan(), new OperationResult[transaction.Writes.Length]) != StoreError.None)
        {
            return DecisionOutcome.Refused;
        }
        foreach (var hidden in transaction.Bumps) writer.Bump(hidden.Span);
        return DecisionOutcome.Committed;
    }

    private bool Holds(Guard guard) => guard switch
    {
        Guard.Unchanged unchanged => ModOf(unchanged.Key.Span) == unchanged.ModifiedAt.Value,
        Guard.SameIncarnation same => writer.TryFind(same.Key.Span, out var live) && writer.Heap.Open(live).Create == same.CreatedAt.Value,
        Guard.HiddenUnchanged hidden => BumpedAt(hidden.Hidden.Span) == hidden.BumpedAt.Value,
        Guard.LeaseIs lease => writer.TryFindLease(lease.Lease.Value, out _) == lease.Alive,
        Guard.RecordIs record => VersionOf(record.Name.Span) == record.Version,
        Guard.TermIs term => writer.Roots.AppliedTerm == term.Term,
        Guard.Holds holds => Comparisons.AllHold(writer, [holds.Comparison]),
        _ => throw Invariant.Fail($"unknown guard {guard.GetType()}"),
    };

    private long ModOf(ReadOnlySpan<byte> key) => writer.TryFind(key, out var live) ? writer.Heap.Open(live).Mod : 0;

    private long VersionOf(ReadOnlySpan<byte> record) =>
        writer.Roots.Records.TryFind(new SideRecordOrder(), new HiddenKey(record), out var found) ? found.Version : 0;

    private long BumpedAt(ReadOnlySpan<byte> hidden) =>
        writer.Roots.Hidden.TryFind(new HiddenOrder(), new HiddenKey(hidden), out var counter) ? counter.BumpedAt : 0;

    private LogTime Deadline(long seconds) => writer.Now + TimeSpan.FromSeconds(seconds);

    private void Commit(Author? author = null)
    {
        var changes = writer.Changes;
        if (writer.Commit()) Committed?.Invoke(changes, author);
    }
}
