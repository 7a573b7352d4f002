using System.Buffers;
using Hive.Journal.Tests;
using Hive.Queen.Core;
using Hive.Queen.Storage;
using Hive.Raft;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

public class ProposalBatchesTests
{
    private static readonly MemberId Self = new(1), Other = new(2);
    private static readonly ReadOnlyMemory<byte> KnowsBatches =
        (MemberAttributes.None with { Entries = MemberAttributes.NewestEntries }).Encode();

    private readonly List<CoreAnswer> _answers = [];
    private readonly RaftNode _raft;
    private readonly PendingProposals _proposals;
    private readonly ProposalBatches _batches;
    private readonly List<Entry> _entries = [];
    private ulong _lastNumber = QueenCore.FirstOwnNumber;

    public ProposalBatchesTests()
    {
        _raft = new RaftNode(new RaftOptions { Self = Self, Incarnation = 1 }, default,
            new BlankLog(SnapshotMetadata.Genesis(Alone(KnowsBatches))), new SeededJitter(7));
        _proposals = new PendingProposals(_raft, new QueenLimits(),
            new ClusterLevel(_raft), answer =>
            {
                if (!_batches!.TryTake(answer)) _answers.Add(answer);
            });
        _batches = new ProposalBatches(new ClusterLevel(_raft), new QueenLimits(), Self, 1, _proposals, () => ++_lastNumber, _answers.Add);
    }

    private static Raft.Membership Alone(ReadOnlyMemory<byte> attributes)
    {
        Assert.True(Raft.Membership.TryCreate([new Member(Self, MemberKind.Voter, false, attributes)], out Raft.Membership alone));
        return alone;
    }

    private static ReadOnlyMemory<byte> Put(ulong number, string key)
    {
        var payload = new ArrayBufferWriter<byte>();
        new ProposalHeader(Self, 1, number).Write(payload);
        CommandCodec.Encode(new MutateCommand(new PutOperation(System.Text.Encoding.UTF8.GetBytes(key), "v"u8.ToArray())), payload);
        return payload.WrittenMemory;
    }

    private void Settle()
    {
        while (_raft.HasReady)
        {
            Ready ready = _raft.TakeReady();
            _entries.AddRange(ready.Committed.Where(e => e.Kind == EntryKind.Normal));
            if (ready.Ticket is { } ticket) _raft.Persisted(ticket);
        }
    }

    private void Lead()
    {
        _raft.Observe(default);
        _raft.Campaign();
        Settle();
        Assert.Equal(RaftRole.Leader, _raft.Role);
    }

    [Fact]
    public void Commands_of_one_turn_are_one_entry_and_each_caller_gets_its_own_outcome()
    {
        Lead();
        for (ulong number = 5; number < 8; number++) Assert.True(_batches.TryGather(number, Put(number, $"k{number}")));
        _batches.Flush(TimeSpan.Zero);
        Settle();
        Entry entry = Assert.Single(_entries);
        ReadOnlyMemory<byte> command = Archive.AppliedEntry.CommandOf(entry.Kind, entry.Payload, out ProposalHeader header);
        _proposals.Applied(header.Number, new KeyValueStore().Apply(entry.Index, entry.Term, entry.Stamp, command));
        Assert.Equal([5UL, 6, 7], _answers.Select(a => a.Number));
        Assert.All(_answers, a => Assert.Equal((QueenCode.Ok, StoreError.None), (a.Code, a.Applied!.Error)));
        Assert.Equal([0L, 1, 2], _answers.Select(a => a.Applied!.Revision.Value - _answers[0].Applied!.Revision.Value));
    }

    [Fact]
    public void A_batch_of_unknown_fate_is_unknown_for_each_of_its_callers()
    {
        Lead();
        for (ulong number = 5; number < 8; number++) _batches.TryGather(number, Put(number, "k"));
        _batches.Flush(TimeSpan.Zero);
        _proposals.Expire(new QueenLimits().RequestTimeout);
        Assert.Equal([new CoreAnswer(5, QueenCode.TimedOut), new CoreAnswer(6, QueenCode.TimedOut), new CoreAnswer(7, QueenCode.TimedOut)],
            _answers);
    }

    [Theory]
    [InlineData("tick")]
    [InlineData("answer")]
    [InlineData("more commands")]
    public void Commands_wait_behind_many_others_until(string end)
    {
        Lead();
        Assert.Equal(1, EntriesAfter(1, 2, 3, 4));
        Assert.Equal(1, EntriesAfter(5));
        Assert.Equal(1, EntriesAfter(6));
        if (end == "tick") _batches.Tick();
        if (end == "answer") _proposals.Expire(new QueenLimits().RequestTimeout);
        Assert.Equal(2, end == "more commands" ? EntriesAfter(7, 8) : EntriesAfter());
    }

    [Fact]
    public void Commands_of_few_callers_do_not_wait()
    {
        Lead();
        for (int number = 1; number <= new QueenLimits().CommandsBeforeGathering; number++)
        {
            Assert.Equal(number, EntriesAfter((ulong)number));
        }
    }

    private int EntriesAfter(params ulong[] numbers)
    {
        foreach (ulong number in numbers) Assert.True(_batches.TryGather(number, Put(number, "k")));
        _batches.Flush(TimeSpan.Zero);
        Settle();
        return _entries.Count;
    }

    [Fact]
    public void Large_commands_go_by_themselves()
    {
        Lead();
        Assert.False(_batches.TryGather(5, new byte[new QueenLimits().BatchedCommandBytes + 1]));
    }

    [Fact]
    public void A_batch_that_waited_is_taken_apart_when_a_member_joined_that_cannot_apply_it()
    {
        for (ulong number = 5; number < 8; number++) Assert.True(_batches.TryGather(number, Put(number, "k")));
        _batches.Flush(TimeSpan.Zero);
        Lead();
        Assert.Equal(ProposeOutcome.Appended, _raft.ProposeMembership(
            MembershipChange.Of(new SetMember(Other, MemberKind.Learner, null))).Outcome);
        Assert.False(_batches.TryGather(9, Put(9, "k")));
        _proposals.TryParked();
        _batches.Flush(TimeSpan.Zero);
        Settle();
        Assert.Equal(3, _entries.Count);
        Assert.All(_entries, entry => Assert.False(CommandCodec.IsBatch(entry.Payload.Span[ProposalHeader.Bytes..])));
        Assert.Empty(_answers);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_leader_takes_a_forwarded_batch_only_while_every_member_can_apply_it(bool allKnow)
    {
        var options = new QueenOptions { Disk = new MemoryDisk(), Cluster = new ClusterId(1), Self = Self };
        using QueenStorage storage = QueenStorage.Open(options, Alone(allKnow ? KnowsBatches : default));
        var log = new LogView(storage.Journal, storage.Metadata);
        var raft = new RaftNode(new RaftOptions { Self = Self, Incarnation = 1 }, default, log, new SeededJitter(7));
        var core = new QueenCore(raft, log, options.Limits, 1, null, new SeededJitter(7));
        var sent = new List<RaftMessage>();
        void Turn()
        {
            while (core.TakeReady() is { } ready)
            {
                sent.AddRange(ready.Raft?.SendNow ?? []);
                if (ready.Raft?.Ticket is { } ticket) core.Take(new QueenInput.Persisted(ticket));
            }
        }
        core.Observe(default);
        core.Start();
        Turn();
        Assert.Equal(RaftRole.Leader, raft.Role);
        LogIndex before = raft.LastIndex;
        var payload = new ArrayBufferWriter<byte>();
        new ProposalHeader(Other, 3, 4).Write(payload);
        CommandCodec.Encode(new BatchCommand([Put(1, "k")[ProposalHeader.Bytes..]]), payload);
        core.Take(new QueenInput.Message(new ProposeRequest(Other, Self, 3, 4, payload.WrittenMemory)));
        Turn();
        Assert.Equal(allKnow ? before.Next : before, raft.LastIndex);
        Assert.Equal(allKnow ? 0 : 1, sent.Count(m => m is ProposeRefused { Tag: 4 }));
    }
}
