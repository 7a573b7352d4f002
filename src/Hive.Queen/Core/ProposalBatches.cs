using System.Buffers;
using Hive.Store;

namespace Hive.Queen.Core;

/// <summary>
/// Combines the small commands that arrive in one iteration of the loop into one log entry. Each
/// caller gets the result of its own command. A batch is appended, forwarded, repeated or given up as
/// a whole. It is proposed only while every member can apply batches.
/// </summary>
internal sealed class ProposalBatches(
    ClusterLevel cluster, QueenLimits limits, MemberId self, ulong incarnation, PendingProposals proposals, Func<ulong> nextNumber,
    Action<CoreAnswer> answer)
{
    private readonly List<(ulong Number, ReadOnlyMemory<byte> Payload)> _gathered = [];
    private readonly List<(ulong Number, ReadOnlyMemory<byte> Payload)> _alone = [];
    private readonly Dictionary<ulong, (ulong Number, ReadOnlyMemory<byte> Payload)[]> _underWay = [];
    private int _callers;
    private ulong? _newestInTick;

    /// <summary>Called with the number of each new batch and the numbers of its proposals. For tests.</summary>
    public Action<ulong, IReadOnlyList<ulong>>? Made { get; set; }

    /// <summary>Whether every member has published that it can apply batches.</summary>
    public bool AllKnow => cluster.Level >= FormatLevel.Batches;

    /// <summary>Adds a proposal to the next batch. False if it is too large, or if a member cannot apply batches.</summary>
    public bool TryGather(ulong number, ReadOnlyMemory<byte> payload)
    {
        if (payload.Length > limits.BatchedCommandBytes || !AllKnow) return false;
        if (_callers + _gathered.Count >= limits.Waiters) answer(new CoreAnswer(number, QueenCode.TooManyRequests));
        else _gathered.Add((number, payload));
        return true;
    }

    /// <summary>Ends the wait of gathered commands, so that a slow or lost proposal does not delay them further.</summary>
    public void Tick() => _newestInTick = null;

    /// <summary>Proposes the gathered commands, unless they wait for more.</summary>
    public void Flush(TimeSpan now)
    {
        if (_gathered.Count > 0 && !WaitsForMore()) ProposeGathered(now);
        foreach (var (number, payload) in _alone) proposals.Propose(number, payload, leaderOnly: false, now);
        _alone.Clear();
    }

    /// <summary>
    /// Each entry costs every member messages and a sync. So with many callers, commands wait until
    /// the previous entry is applied, or until they are as many as those in progress.
    /// </summary>
    private bool WaitsForMore()
    {
        int inProgress = _callers + proposals.Count - _underWay.Count;
        bool isSmall = _gathered.Count < Math.Min(inProgress, limits.BatchedCommands);
        return inProgress >= limits.CommandsBeforeGathering && isSmall && _newestInTick is { } newest && proposals.IsPending(newest);
    }

    private void ProposeGathered(TimeSpan now)
    {
        for (int from = 0; from < _gathered.Count;)
        {
            int to = from;
            long bytes = 0;
            while (to < _gathered.Count && to - from < limits.BatchedCommands && bytes < limits.BatchedBytes)
            {
                bytes += _gathered[to++].Payload.Length;
            }
            if (to - from == 1) Send(_gathered[from].Number, _gathered[from].Payload, now);
            else Propose([.. _gathered[from..to]], now);
            from = to;
        }
        _gathered.Clear();
    }

    /// <summary>Passes the result of a batch to its callers. False if the number does not belong to a batch.</summary>
    public bool TryTake(CoreAnswer of)
    {
        if (!_underWay.Remove(of.Number, out var batch)) return false;
        _callers -= batch.Length;
        if (of.IsUnknownToMembers)
        {
            _alone.AddRange(batch);
            return true;
        }
        var results = (of.Applied?.Result as CommandResults)?.Results;
        Invariant.Check(results is null ? of.Code != QueenCode.Ok : results.Value.Length == batch.Length, $"{of}");
        for (int i = 0; i < batch.Length; i++) answer(new CoreAnswer(batch[i].Number, of.Code, results?[i]));
        return true;
    }

    private void Propose((ulong Number, ReadOnlyMemory<byte> Payload)[] batch, TimeSpan now)
    {
        ulong number = nextNumber();
        var payload = new ArrayBufferWriter<byte>(batch.Sum(one => one.Payload.Length));
        new ProposalHeader(self, incarnation, number).Write(payload);
        CommandCodec.Encode(new BatchCommand([.. batch.Select(one => one.Payload[ProposalHeader.Bytes..])]), payload);
        _underWay.Add(number, batch);
        _callers += batch.Length;
        Made?.Invoke(number, [.. batch.Select(one => one.Number)]);
        Send(number, payload.WrittenMemory, now);
    }

    private void Send(ulong number, ReadOnlyMemory<byte> payload, TimeSpan now)
    {
        _newestInTick = number;
        proposals.Propose(number, payload, leaderOnly: false, now);
    }
}
