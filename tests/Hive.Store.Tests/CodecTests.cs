using System.Buffers;

namespace Hive.Store.Tests;

public sealed class CodecTests
{
    private static byte[] Encode(Command command)
    {
        var output = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(command, output);
        return output.WrittenSpan.ToArray();
    }

    [Fact]
    public void Every_command_is_read_back_unchanged()
    {
        var random = new RandomCommands(1);
        for (var i = 0; i < 1_500; i++)
        {
            var bytes = Encode(random.AnyCommand());
            Assert.True(CommandCodec.TryDecode(bytes, out var decoded));
            Assert.Equal(bytes, Encode(decoded!));
        }
    }

    [Fact]
    public void Single_put_is_recognized()
    {
        var random = new RandomCommands(4);
        var puts = 0;
        for (var i = 0; i < 3_000; i++)
        {
            var command = random.AnyCommand();
            var inner = command is GuardedCommand guarded ? guarded.Inner : command;
            var isPut = inner is MutateCommand { Operation: PutOperation, Bumps.IsDefaultOrEmpty: true };
            Assert.Equal(isPut, CommandCodec.CountSinglePuts(Encode(command)) == 1);
            if (isPut) puts++;
        }
        Assert.InRange(puts, 1, 2_999);
        var put = new MutateCommand(new PutOperation("k"u8.ToArray(), "v"u8.ToArray()), 0, []);
        Assert.Equal(1, CommandCodec.CountSinglePuts(Encode(put)));
        Assert.Equal(1, CommandCodec.CountSinglePuts(Encode(put with { RequestId = 7 })));
        Assert.Equal(1, CommandCodec.CountSinglePuts(Encode(new GuardedCommand(new Guard.RecordIs("r"u8.ToArray(), 3), put))));
    }

    [Fact]
    public void Retention_without_a_revision_limit_has_the_old_format()
    {
        var retention = new Retention(TimeSpan.FromTicks(1), 2, 3);
        Assert.Equal([8, 2, 4, 6], Encode(new SetRetentionCommand(retention)));
        Assert.Equal([13, 2, 4, 6, 8], Encode(new SetRetentionCommand(retention with { Revisions = 4 })));
        Assert.False(CommandCodec.TryDecode((byte[])[13, 2, 4, 6, 0], out _));
    }

    [Fact]
    public void Single_puts_of_a_batch_are_counted_and_anything_else_in_it_counts_as_none()
    {
        var put = Encode(new MutateCommand(new PutOperation("k"u8.ToArray(), "v"u8.ToArray())));
        Assert.Equal(3, CommandCodec.CountSinglePuts(Encode(new BatchCommand([put, put, put]))));
        Assert.Equal(0, CommandCodec.CountSinglePuts(Encode(new BatchCommand([put, Encode(new TickCommand()), put]))));
        Assert.False(CommandCodec.TryDecode((byte[])[14, 0], out _));
        Assert.False(CommandCodec.TryDecode(Encode(new GuardedCommand(new Guard.RecordIs("r"u8.ToArray(), 0), new BatchCommand([put]))),
            out _));
    }

    [Fact]
    public void Commands_with_missing_or_additional_bytes_are_malformed()
    {
        var random = new RandomCommands(2);
        for (var i = 0; i < 300; i++)
        {
            var bytes = Encode(random.AnyCommand());
            if (bytes.Length > 2_000) continue;
            for (var length = 0; length < bytes.Length; length++) Assert.False(CommandCodec.TryDecode(bytes.AsMemory(0, length), out _));
            Assert.False(CommandCodec.TryDecode((byte[])[.. bytes, 0], out _));
        }
    }

    [Fact]
    public void Random_commands_are_applied_or_stop_the_store_as_unknown()
    {
        var noise = new Random(3);
        var random = new RandomCommands(3);
        var store = new StoreDriver();
        for (var i = 0; i < 8_000; i++)
        {
            byte[] bytes;
            if (i % 2 == 0)
            {
                bytes = new byte[noise.Next(40)];
                noise.NextBytes(bytes);
                if (bytes.Length > 0) bytes[0] = (byte)noise.Next(15);
            }
            else
            {
                bytes = Encode(random.AnyCommand());
                if (bytes.Length < 3_000) bytes[noise.Next(bytes.Length)] ^= (byte)(1 << noise.Next(8));
            }
            if (CommandCodec.LevelOf(bytes) is not null) store.ApplyBytes(bytes);
            else Assert.Throws<UnknownFormatException>(() => new StoreDriver().ApplyBytes(bytes));
        }
        Assert.Equal(store.Store.Digest, StoreDriver.CopyOf(store.Store.Snapshot()).Digest);
    }

    [Fact]
    public void Too_deeply_nested_transactions_are_malformed()
    {
        Operation operation = new TxnOperation([], [], []);
        for (var i = 1; i < StoreLimits.TransactionDepth; i++) operation = new TxnOperation([], [operation], []);
        Assert.True(CommandCodec.TryDecode(Encode(new MutateCommand(operation)), out _));
        Assert.False(CommandCodec.TryDecode(Encode(new MutateCommand(new TxnOperation([], [operation], []))), out _));
    }
}
