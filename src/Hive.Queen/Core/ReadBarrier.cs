using Hive.Raft;

namespace Hive.Queen.Core;

/// <summary>
/// Linearizable reads. Reads that arrive together share one read index, and each is answered once
/// that index is applied here. A read barrier changes nothing, so a lost or refused one is simply
/// requested again.
/// </summary>
internal sealed class ReadBarrier(RaftNode raft, QueenLimits limits, Action<CoreAnswer> answer)
{
    private sealed class Round(List<ulong> readers, TimeSpan asked, TimeSpan deadline)
    {
        public List<ulong> Readers { get; } = readers;
        public TimeSpan Asked { get; set; } = asked;
        public TimeSpan Deadline { get; } = deadline;
    }

    private readonly SortedDictionary<ulong, Round> _asked = [];
    private readonly PriorityQueue<Round, LogIndex> _confirmed = new();
    private List<ulong> _gathered = [];
    private TimeSpan _oldestDeadline;
    private ulong _lastRound;
    private int _waiting;

    public void Read(ulong number, TimeSpan now)
    {
        if (_waiting >= limits.Waiters)
        {
            answer(new CoreAnswer(number, QueenCode.TooManyRequests));
            return;
        }
        _waiting++;
        if (_gathered.Count == 0) _oldestDeadline = now + limits.RequestTimeout;
        _gathered.Add(number);
    }

    /// <summary>Requests one index for all reads since the last call, if a leader is known.</summary>
    public void Ask(TimeSpan now)
    {
        if (_gathered.Count == 0 || _asked.Count >= limits.ReadRounds) return;
        ulong round = _lastRound + 1;
        if (!raft.ReadIndex(round)) return;
        _lastRound = round;
        _asked.Add(round, new Round(_gathered, now, _oldestDeadline));
        _gathered = [];
    }

    public void Confirmed(ReadState state)
    {
        if (!_asked.Remove(state.Number, out Round? round)) return;
        if (state.Refused) GatherAgain(round);
        else if (state.Index <= raft.AppliedIndex) AnswerAll(round.Readers, QueenCode.Ok);
        else _confirmed.Enqueue(round, state.Index);
    }

    public void Applied(LogIndex index)
    {
        while (_confirmed.TryPeek(out Round? round, out LogIndex needed) && needed <= index)
        {
            _confirmed.Dequeue();
            AnswerAll(round.Readers, QueenCode.Ok);
        }
    }

    /// <summary>The leader changed, so the requests in progress are sent again.</summary>
    public void LeaderChanged()
    {
        foreach (Round round in _asked.Values) GatherAgain(round);
        _asked.Clear();
    }

    /// <summary>
    /// Repeats requests without an answer. They keep their numbers and their readers, so a late answer
    /// still counts. Otherwise no read would complete on a network with long round trips.
    /// </summary>
    public void Repeat(TimeSpan now)
    {
        if (_asked.Count == 0) return;
        if (limits.Mutant == QueenMutant.LateReadAnswerDropped && now - First().Round.Asked >= limits.ReadRetry) LeaderChanged();
        foreach (var (number, round) in _asked)
        {
            if (now - round.Asked < limits.ReadRetry) continue;
            round.Asked = now;
            raft.ReadIndex(number);
        }
    }

    /// <summary>Gives up on reads that have waited too long.</summary>
    public void Expire(TimeSpan now)
    {
        while (_confirmed.TryPeek(out Round? late, out _) && late.Deadline <= now)
        {
            AnswerAll(_confirmed.Dequeue().Readers, QueenCode.TimedOut);
        }
        while (_asked.Count > 0)
        {
            var (number, round) = First();
            if (round.Deadline > now) break;
            _asked.Remove(number);
            AnswerAll(round.Readers, QueenCode.TimedOut);
        }
        if (_gathered.Count == 0 || _oldestDeadline > now) return;
        AnswerAll(_gathered, raft.Leader.IsNone ? QueenCode.NoLeader : QueenCode.TimedOut);
        _gathered = [];
    }

    /// <summary>Refuses all waiting reads, so that their clients ask another member.</summary>
    public void RefuseAll()
    {
        LeaderChanged();
        while (_confirmed.TryDequeue(out Round? round, out _)) GatherAgain(round);
        AnswerAll(_gathered, QueenCode.NoLeader);
        _gathered.Clear();
    }

    private (ulong Number, Round Round) First()
    {
        foreach (var (number, round) in _asked) return (number, round);
        throw Invariant.Fail("no read round");
    }

    private void GatherAgain(Round round)
    {
        if (_gathered.Count == 0 || round.Deadline < _oldestDeadline) _oldestDeadline = round.Deadline;
        _gathered.AddRange(round.Readers);
    }

    private void AnswerAll(List<ulong> readers, QueenCode code)
    {
        _waiting -= readers.Count;
        foreach (ulong reader in readers) answer(new CoreAnswer(reader, code));
    }
}
