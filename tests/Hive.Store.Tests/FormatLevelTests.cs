using static Hive.Store.Tests.StoreDriver;

namespace Hive.Store.Tests;

public sealed class FormatLevelTests
{
    private static readonly PutOperation Put = new(B("a"), B("1"));
    private static readonly Guard.Holds NothingWritten = new(new Comparison(CompareTarget.Mod, CompareResult.Less, B("q/"), B("q0"), 2));

    private static ControlBatchCommand Decision(StoreDriver store) =>
        new(new DecisionHeader(store.Term, 1, store.Store.Revision, default, 1), [new GuardedTransaction([NothingWritten], [Put], [])]);

    public static TheoryData<string, byte[]> Later() => new()
    {
        { "Command of kind 200", [200] },
        { "Guard of kind 99", [12, 99, 6] },
        { "Command of kind 77", [12, 4, 1, 1, 77] },
        { "Operation of kind 9", [1, 0, 0, 9] },
        { "Command of kind 200", Encode(new BatchCommand([Encode(new MutateCommand(Put)), (byte[])[200]])) },
    };

    [Theory]
    [MemberData(nameof(Later))]
    public void Entry_of_a_later_version_stops_the_store_before_it(string named, byte[] command)
    {
        var store = new StoreDriver();
        Revision before = store.Put("b", "0");
        Assert.Contains(named, Assert.Throws<UnknownFormatException>(() => store.ApplyBytes(command)).Message, StringComparison.Ordinal);
        Assert.Equal((new LogIndex(1), before), (store.Store.AppliedIndex, store.Store.Revision));
        Assert.Null(CommandCodec.LevelOf(command));
    }

    [Fact]
    public void Author_needs_the_third_level_and_leaves_no_trace_in_the_state()
    {
        var authored = new MutateCommand(Put) { Author = Author.Of("ada", "kubectl") };
        Assert.Equal(FormatLevel.Authors, CommandCodec.LevelOf(Encode(authored)));
        Assert.True(CommandCodec.TryDecode(Encode(authored), out Command? decoded));
        Assert.Equal("ada (kubectl)", $"{Assert.IsType<MutateCommand>(decoded).Author}");
        StoreDriver with = new(), without = new();
        with.ApplyBytes(Encode(authored));
        without.ApplyBytes(Encode(new MutateCommand(Put)));
        Assert.Equal(without.Store.Digest, with.Store.Digest);
    }

    [Fact]
    public void Level_of_a_command_is_that_of_its_newest_part()
    {
        Assert.Equal(FormatLevel.First, CommandCodec.LevelOf(Encode(new MutateCommand(Put))));
        Assert.Equal(FormatLevel.Batches, CommandCodec.LevelOf(Encode(new GuardedCommand(NothingWritten, new MutateCommand(Put)))));
        Assert.Equal(FormatLevel.Batches, CommandCodec.LevelOf(Encode(Decision(new StoreDriver()))));
        Assert.Equal(FormatLevel.Batches, CommandCodec.LevelOf(Encode(new BatchCommand([Encode(new TickCommand())]))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Decision_for_the_first_level_has_the_effect_of_the_original(bool conflicts)
    {
        StoreDriver original = new(), older = new();
        foreach (StoreDriver store in new[] { original, older }) store.Put(conflicts ? "q/1" : "other", "v");
        ControlBatchCommand rewritten = Decision(older).Within(FormatLevel.First);
        Assert.Equal(FormatLevel.First, CommandCodec.LevelOf(Encode(rewritten)));
        original.Apply(Decision(original));
        var outcome = ((ControlBatchResult)older.Apply(rewritten).Result!).Outcomes.Single();
        Assert.Equal(conflicts ? (null, DecisionOutcome.Refused) : ("1", DecisionOutcome.Committed), (older.Value("a"), outcome));
        Assert.Equal(original.Store.Digest, older.Store.Digest);
    }
}
