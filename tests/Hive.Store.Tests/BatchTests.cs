using static Hive.Store.Tests.StoreDriver;

namespace Hive.Store.Tests;

/// <summary>Commands that share an entry of the log.</summary>
public sealed class BatchTests
{
    private static ReadOnlyMemory<byte> Encode(Command command) => StoreDriver.Encode(command);

    private static ApplyResult[] Results(ApplyResult applied) => [.. Assert.IsType<CommandResults>(applied.Result).Results];

    [Fact]
    public void Each_command_has_its_own_revision_and_sees_those_in_front_of_it()
    {
        var store = new StoreDriver();
        var first = store.Put("a", "0");
        var results = Results(store.Apply(new BatchCommand([
            Encode(new MutateCommand(new PutOperation(B("a"), B("1")))),
            Encode(new MutateCommand(new PutOperation(B("a"), B("2"), PrevKv: true))),
            Encode(new MutateCommand(new DeleteOperation(B("none"), default))),
            Encode(new MutateCommand(new PutOperation(B("b"), B("3"), new LeaseId(9)))),
            Encode(new MutateCommand(new PutOperation(B("b"), B("4")))),
        ])));
        Assert.Equal([1L, 2, 2, 2, 3], results.Select(r => r.Revision.Value - first.Value));
        Assert.Equal("1", S(((PutResult)results[1].Result!).Previous!.Value));
        Assert.Equal([StoreError.None, StoreError.None, StoreError.None, StoreError.LeaseNotFound, StoreError.None],
            results.Select(r => r.Error));
        Assert.Equal(("2", "4"), (store.Value("a"), store.Value("b")));
        Assert.Equal("1", S(store.Range("a", at: first.Value + 1).Kvs[0].Value));
    }

    [Fact]
    public void A_repeated_request_in_one_batch_changes_nothing_and_is_answered_as_the_first_was()
    {
        var store = new StoreDriver();
        var put = Encode(new MutateCommand(new PutOperation(B("a"), B("1")), RequestId: 7));
        var other = Encode(new MutateCommand(new PutOperation(B("b"), B("1"))));
        var results = Results(store.Apply(new BatchCommand([put, other, put])));
        Assert.Equal(results[0].Revision, results[2].Revision);
        Assert.Equal(1, store.Range("a").Kvs[0].Version);
    }

    /// <summary>Otherwise, a batch of small commands with large answers could need any amount of memory on every member.</summary>
    [Fact]
    public void Remembered_answers_are_limited_in_bytes_within_a_batch()
    {
        const int AnswerBytes = 1 << 20;
        const int Fit = (int)(StoreLimits.RememberedRequestBytes / AnswerBytes);
        var store = new StoreDriver();
        store.Put("a", new string('x', AnswerBytes));
        ReadOnlyMemory<byte> Read(int id) => Encode(
            new MutateCommand(new TxnOperation([], [new RangeOperation(new RangeQuery(B("a")))], []), (UInt128)id));
        var results = Results(store.Apply(new BatchCommand([
            .. Enumerable.Range(1, Fit + 1).Select(Read),
            Encode(new MutateCommand(new PutOperation(B("a"), B("small")))), Read(1), Read(Fit + 1),
        ])));
        Assert.Equal([5, AnswerBytes], results[^2..]
            .Select(r => ((RangeResult)((TxnResult)r.Result!).Responses[0].Result).Kvs[0].Value.Length));
    }

    [Fact]
    public void A_guard_holds_for_its_own_command_alone()
    {
        var store = new StoreDriver();
        Command Guarded(long version, string key) =>
            new GuardedCommand(new Guard.RecordIs(B("users"), version), new MutateCommand(new PutOperation(B(key), B("1"))));
        var results = Results(store.Apply(new BatchCommand([
            Encode(Guarded(0, "a")), Encode(new SetRecordCommand(B("users"), 0, B("x"))), Encode(Guarded(0, "b")), Encode(Guarded(1, "c")),
        ])));
        Assert.Equal([StoreError.None, StoreError.None, StoreError.GuardFailed, StoreError.None], results.Select(r => r.Error));
        Assert.Equal(["a", "c"], Keys(store.Range("a", "z")));
    }

    [Fact]
    public void What_is_no_command_or_a_batch_itself_is_malformed_and_the_others_take_effect()
    {
        var store = new StoreDriver();
        var put = Encode(new MutateCommand(new PutOperation(B("a"), B("1"))));
        var results = Results(store.Apply(new BatchCommand([(byte[])[6, 200], Encode(new BatchCommand([put])), put])));
        Assert.Equal([StoreError.Malformed, StoreError.Malformed, StoreError.None], results.Select(r => r.Error));
        Assert.Equal("1", store.Value("a"));
    }

    [Fact]
    public void Commands_in_batches_come_to_the_same_as_one_by_one()
    {
        for (var seed = 1; seed <= 40; seed++)
        {
            var random = new RandomCommands(seed);
            StoreDriver single = new(), batched = new();
            for (var round = 0; round < 20; round++)
            {
                ReadOnlyMemory<byte>[] commands = [.. Enumerable.Range(0, 1 + random.Next(12)).Select(_ => random.AnyCommand())
                    .Where(KeepsHistory).Select(Encode), Encode(new TickCommand())];
                single.Now = batched.Now += TimeSpan.FromMilliseconds(random.Next(2_000));
                ApplyResult[] expected = [.. commands.Select(c => single.ApplyBytes(c.ToArray()))];
                var actual = Results(batched.Apply(new BatchCommand([.. commands])));
                Assert.Equal(expected.Select(r => (r.Revision, r.Error, r.Result?.GetType())),
                    actual.Select(r => (r.Revision, r.Error, r.Result?.GetType())));
            }
            Assert.Equal(Text(single), Text(batched));
            Assert.Equal(batched.Store.Digest, CopyOf(batched.Store.Snapshot()).Digest);
        }
    }

    /// <summary>Puts without options are executed without decoding them to objects. An option that changes only the answer prevents that.</summary>
    [Fact]
    public void A_plain_put_does_the_same_as_one_with_options()
    {
        StoreDriver plain = new(), other = new();
        var guard = new SetRecordCommand(B("roles"), 0, B("1"));
        Assert.Equal(plain.Apply(guard).Result, other.Apply(guard).Result);
        string[] keys = ["a", "b", "a", "", "a", "c"];
        for (var version = 0; version < 3; version++)
        {
            Command[] Commands(bool hasOption) =>
            [
                .. keys.Select(key => new MutateCommand(new PutOperation(B(key), B($"{version}"), PrevKv: hasOption))),
                .. keys.Select(key => new GuardedCommand(new Guard.RecordIs(B("roles"), version),
                    new MutateCommand(new PutOperation(B(key), B("guarded"), PrevKv: hasOption)))),
            ];
            foreach (var (one, two) in Commands(false).Zip(Commands(true)))
            {
                Assert.Equal(plain.Apply(one) with { Result = null }, other.Apply(two) with { Result = null });
            }
            var results = Results(plain.Apply(new BatchCommand([.. Commands(false).Select(Encode)])));
            Assert.Equal(results.Select(r => r with { Result = null }),
                Results(other.Apply(new BatchCommand([.. Commands(true).Select(Encode)]))).Select(r => r with { Result = null }));
            Assert.Equal(plain.Store.Digest, other.Store.Digest);
        }
    }

    /// <summary>When history is forgotten hangs on the number of entries, by design: what is answered from it may differ.</summary>
    private static bool KeepsHistory(Command command) =>
        (command is GuardedCommand guarded ? guarded.Inner : command) is not SetRetentionCommand;

    private static string Text(StoreDriver store) =>
        string.Join('\n', store.Range("\0", "\0").Kvs.Select(
            kv => $"{S(kv.Key)} {kv.CreateRevision} {kv.ModRevision} {kv.Version} {kv.Lease} {S(kv.Value)}"));
}
