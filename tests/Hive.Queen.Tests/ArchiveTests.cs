using System.Buffers;
using Hive.Journal;
using Hive.Queen.Archive;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

/// <summary>
/// An archive contains only applied entries, without gaps, and never those of another history.
/// </summary>
public class ArchiveTests
{
    private static List<AppliedEntry> ReadAll(QueenServer queen, int batchBytes)
    {
        var entries = new List<AppliedEntry>();
        LogPosition after = default;
        while (true)
        {
            LogReading reading = queen.ReadLog(after, batchBytes);
            Assert.Equal(LogReadCode.Ok, reading.Code);
            entries.AddRange(reading.Entries);
            if (reading.Complete) return entries;
            after = new LogPosition(entries[^1].Index, entries[^1].Term);
        }
    }

    private static byte[] Encode(IEnumerable<AppliedEntry> entries)
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (AppliedEntry entry in entries) ArchiveFormat.Write(entry, output);
        return output.WrittenSpan.ToArray();
    }

    private static (List<AppliedEntry> Entries, ArchiveReader Reader) Decode(byte[] bytes)
    {
        var reader = new ArchiveReader(new MemoryStream(bytes), default);
        var entries = new List<AppliedEntry>();
        while (reader.Next() is { } entry) entries.Add(entry);
        return (entries, reader);
    }

    private static List<AppliedEntry> Some() =>
    [
        .. Enumerable.Range(1, 5).Select(i => new AppliedEntry(
            new LogIndex((ulong)i), new Term(i < 3 ? 1u : 4u), new Stamp(new LogTime(i * 10), new WallTime(i * 1000)), new byte[i * 7])),
    ];

    private static KeyValueStore Replay(IEnumerable<AppliedEntry> entries)
    {
        var store = new KeyValueStore();
        foreach (AppliedEntry entry in entries) store.Apply(entry.Index, entry.Term, entry.Stamp, entry.Command);
        return store;
    }

    [Fact]
    public async Task Replayed_archive_gives_the_same_state_as_on_every_member()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(3);
        await cluster.UntilAnnouncedAsync();
        int leader = await cluster.LeaderAsync();
        for (int i = 0; i < 40; i++) await cluster.MustPutAsync(leader, $"k{i % 7}", new string('v', i * 20));
        await cluster.KillAsync(leader);
        int next = await cluster.LeaderAsync();
        for (int i = 0; i < 10; i++) await cluster.MustPutAsync(next, $"k{i}", "after");
        QueenServer queen = cluster[next];
        List<AppliedEntry> entries = Decode(Encode(ReadAll(queen, 1_000))).Entries;
        Assert.Equal(ReadAll(queen, 1 << 20).Count, entries.Count);
        KeyValueStore replayed = Replay(entries);
        // Members write their names to the log, and repeat it if the leader was killed. If such an entry comes later, the log
        // is read again.
        await cluster.Eventually(() => queen.Store.AppliedIndex == replayed.AppliedIndex
            || (replayed = Replay(ReadAll(queen, 1_000))).AppliedIndex == queen.Store.AppliedIndex, "the end that was read");
        Assert.Equal(queen.Store.Digest, replayed.Digest);
        Assert.Equal(queen.Store.Revision, replayed.Revision);
    }

    private static ReadOnlyMemory<byte> Encode(Command command)
    {
        var output = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(command, output);
        return output.WrittenMemory;
    }

    /// <summary>Applies an entry up to each revision that it made, and checks what the state then holds.</summary>
    private static void CheckEachRevision(AppliedEntry[] before, AppliedEntry entry, string[] keysAfterEach)
    {
        KeyValueStore start = Replay(before);
        long first = start.Revision.Value;
        ApplyResult whole = start.Apply(entry.Index, entry.Term, entry.Stamp, entry.Command);
        Assert.Equal(first + keysAfterEach.Length - 1, start.Revision.Value);
        for (int i = 0; i < keysAfterEach.Length; i++)
        {
            var wanted = new Revision(first + i);
            KeyValueStore state = Replay(before);
            entry.ApplyUpTo(wanted, state, whole);
            Assert.Equal(wanted, state.Revision);
            Assert.Equal(keysAfterEach[i], string.Concat("abcd".Where(key => state.Snapshot().Get(new[] { (byte)key }) is not null)));
        }
    }

    private static ReadOnlyMemory<byte> Put(char key, LeaseId lease = default, UInt128 request = default) =>
        Encode(new MutateCommand(new PutOperation(new[] { (byte)key }, "v"u8.ToArray()) { Lease = lease }, request, []));

    [Fact]
    public void Entry_with_several_commands_can_be_restored_up_to_each_of_its_revisions()
    {
        var entry = new AppliedEntry(new LogIndex(1), new Term(1), default, Encode(new BatchCommand([Put('a'), Put('b'), Put('c')])));
        CheckEachRevision([], entry, ["", "a", "ab", "abc"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Entry_that_ends_leases_can_be_restored_up_to_each_of_its_revisions(bool isBatch)
    {
        AppliedEntry At(ulong index, long second, ReadOnlyMemory<byte> command) =>
            new(new LogIndex(index), new Term(1), new Stamp(LogTime.Zero + TimeSpan.FromSeconds(second), new WallTime(second)), command);
        AppliedEntry[] before =
        [
            At(1, 1, Encode(new LeaseGrantCommand(new LeaseId(1), 10))), At(2, 1, Encode(new LeaseGrantCommand(new LeaseId(2), 20))),
            At(3, 1, Put('a', new LeaseId(1))), At(4, 1, Put('b', new LeaseId(2))),
        ];
        CheckEachRevision(before, At(5, 60, isBatch ? Encode(new BatchCommand([Put('c'), Put('d')])) : Put('c')),
            isBatch ? ["ab", "b", "", "c", "cd"] : ["ab", "b", "", "c"]);
    }

    [Fact]
    public void Repeated_request_in_an_entry_that_ends_a_lease_does_not_lead_beyond_the_restored_revision()
    {
        UInt128 request = 7;
        AppliedEntry At(ulong index, long second, ReadOnlyMemory<byte> command) =>
            new(new LogIndex(index), new Term(1), new Stamp(LogTime.Zero + TimeSpan.FromSeconds(second), new WallTime(second)), command);
        AppliedEntry[] before = [At(1, 1, Encode(new LeaseGrantCommand(new LeaseId(1), 10))), At(2, 1, Put('a', new LeaseId(1))),
            At(3, 1, Put('b', request: request))];
        CheckEachRevision(before, At(4, 60, Put('b', request: request)), ["ab", "b"]);
    }

    [Fact]
    public async Task Archive_does_not_continue_from_an_unknown_position()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync(1, new QueenLimits { SnapshotEntries = 20, TrailingEntries = 5 });
        int leader = await cluster.LeaderAsync();
        for (int i = 0; i < 10; i++) await cluster.MustPutAsync(leader, $"k{i}", "v");
        QueenServer queen = cluster[leader];
        LogReading atEnd = default, otherTerm = default, beyond = default;
        // The leader also writes entries of its own.
        await cluster.Eventually(() =>
        {
            LogPosition last = new(queen.Store.AppliedIndex, queen.Store.AppliedTerm);
            atEnd = queen.ReadLog(last, 1000);
            otherTerm = queen.ReadLog(last with { Term = last.Term.Next }, 1000);
            beyond = queen.ReadLog(last with { Index = last.Index.Next.Next }, 1000);
            return queen.Store.AppliedIndex == last.Index;
        }, "three readings with no new entry between them");
        Assert.Equal((LogReadCode.Ok, true, 0), (atEnd.Code, atEnd.Complete, atEnd.Entries.Length));
        Assert.Equal((LogReadCode.Differs, LogReadCode.Differs), (otherTerm.Code, beyond.Code));
        for (int i = 0; i < 60; i++) await cluster.MustPutAsync(leader, $"k{i}", "v");
        await cluster.Eventually(() => queen.ReadLog(default, 1000).Code == LogReadCode.Gone,
            "the beginning of the log to be compacted away");
    }

    [Fact]
    public void Truncated_archive_is_read_up_to_the_last_complete_record()
    {
        byte[] bytes = Encode(Some());
        for (int length = 0; length < bytes.Length; length++)
        {
            (List<AppliedEntry> entries, ArchiveReader reader) = Decode(bytes[..length]);
            Assert.True(entries.Count < 5);
            Assert.Equal(Encode(Some().Take(entries.Count)).Length, reader.Position);
            Assert.Equal(reader.Position != length, reader.IsCutOff);
        }
    }

    [Fact]
    public void Every_changed_byte_is_detected()
    {
        byte[] bytes = Encode(Some());
        for (int at = 0; at < bytes.Length; at++)
        {
            byte[] changed = [.. bytes];
            changed[at] ^= 0x20;
            (List<AppliedEntry> entries, ArchiveReader reader) = Decode(changed);
            Assert.True(entries.Count < 5 && reader.Problem is not null, $"byte {at}");
        }
        byte[] header = ArchiveFormat.Encode(new ArchiveHeader(new ClusterId(7), new LogPosition(new LogIndex(3), new Term(2))));
        Assert.True(ArchiveFormat.TryReadHeader(header, out _));
        for (int at = 0; at < header.Length; at++)
        {
            byte[] changed = [.. header];
            changed[at] ^= 0x20;
            Assert.False(ArchiveFormat.TryReadHeader(changed, out _), $"byte {at} of the header");
        }
    }

    [Theory]
    [InlineData(new[] { 0, 2 }, 1)]
    [InlineData(new[] { 0, 0, 1 }, 1)]
    [InlineData(new[] { 1, 0 }, 0)]
    public void Archive_is_read_only_up_to_a_missing_or_repeated_entry(int[] order, int believed)
    {
        List<AppliedEntry> some = Some();
        (List<AppliedEntry> entries, ArchiveReader reader) = Decode(Encode(order.Select(i => some[i])));
        Assert.Equal(believed, entries.Count);
        Assert.Contains("after entry", reader.Problem, StringComparison.Ordinal);
    }
}
