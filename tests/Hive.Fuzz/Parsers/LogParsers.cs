using System.Buffers;
using Hive.Etcd.Services.Maintenance;
using Hive.Etcd.Tests.Import;
using Hive.Journal;
using Hive.Journal.Tests;
using Hive.Queen.Archive;
using Hive.Store;
using Hive.Store.Transfer;

namespace Hive.Fuzz.Parsers;

/// <summary>Files: the journal, archives and snapshots, and the commands in them.</summary>
internal static class LogParsers
{
    private static readonly JournalIdentity Identity = new(new ClusterId(1), new MemberId(1));
    private static readonly JournalLimits Small = new() { SegmentBytes = 4096, RecordBytes = 4096, SnapshotChunkBytes = 64 };

    private static readonly byte[][] Commands =
    [
        Encode(new MutateCommand(new PutOperation("a"u8.ToArray(), "b"u8.ToArray()))),
        Encode(new LeaseGrantCommand(new LeaseId(7), 10)),
        Encode(new SessionOpenCommand(new LeaseId(8), 4, new PutOperation("s"u8.ToArray(), "v"u8.ToArray(), new LeaseId(8)))),
        Encode(new SessionAdoptCommand([new LeaseId(7)])),
        Encode(new LeaseGrantCommand(new LeaseId(9), 10) { IsClientSession = true }),
        Encode(new ClientSessionAdoptCommand([new LeaseId(7)])),
        Encode(new ClientSessionEndCommand(new LeaseId(9), new LogIndex(3))),
        Encode(new CompactCommand(new Revision(1))),
        Encode(new TickCommand()),
    ];

    public static IReadOnlyList<Parser> All { get; } =
    [
        new("command", Commands, Apply),
        new("journal", [Written().Files.First().Value.Bytes], Recover),
        new("archive", [Archive()], ReadArchive),
        new("snapshot", [.. Filled().Snapshot().Export().Select(chunk => chunk.ToArray())], bytes => _ = new StateImport().Add(bytes)),
        new("etcd-database", [EtcdDatabase.Sample().ToDatabase()], ReadEtcd),
    ];

    /// <summary>The file gets a valid length and no checksum, so that the changes reach the pages.
    /// What is accepted must be usable.</summary>
    private static void ReadEtcd(byte[] bytes)
    {
        Array.Resize(ref bytes, (bytes.Length / EtcdDatabase.PageBytes + 2) * EtcdDatabase.PageBytes);
        if (SnapshotFileReader.Read(new MemoryStream(bytes)).Store is not { } store) return;
        var import = new StateImport();
        Invariant.Check(store.Snapshot().Export().All(import.Add) && import.IsComplete);
    }

    private static byte[] Encode(Command command)
    {
        var output = new ArrayBufferWriter<byte>();
        CommandCodec.Encode(command, output);
        return output.WrittenSpan.ToArray();
    }

    private static void Apply(byte[] bytes)
    {
        try
        {
            new KeyValueStore().Apply(new LogIndex(1), new Term(1), new Stamp(new LogTime(1), new WallTime(1)), bytes);
        }
        catch (UnknownFormatException) when (CommandCodec.LevelOf(bytes) is null)
        {
            // The store must stop before a kind that it does not know.
        }
    }

    private static KeyValueStore Filled()
    {
        var store = new KeyValueStore();
        for (int i = 0; i < Commands.Length; i++)
        {
            store.Apply(new LogIndex((ulong)i + 1), new Term(1), new Stamp(new LogTime(i + 1), new WallTime(1)), Commands[i]);
        }
        return store;
    }

    private static MemoryDisk Written()
    {
        var disk = new MemoryDisk();
        using Journal.Journal journal = Journal.Journal.Open(disk, Identity, Small, FaultPoint.None).Journal!;
        for (ulong i = 1; i <= 5; i++)
        {
            var batch = new JournalBatch();
            batch.Append(new JournalEntry(new LogIndex(i), new Term(1), 0, new Stamp(new LogTime((long)i), new WallTime(9)), Commands[0]));
            batch.SetHardState(new HardState(new Term(1), default));
            journal.Write(batch);
        }
        return disk;
    }

    private static void Recover(byte[] bytes)
    {
        MemoryDisk disk = Written();
        disk.Files.First().Value.Bytes = bytes;
        Journal.Journal.Open(disk, Identity, Small, FaultPoint.None).Journal?.Dispose();
    }

    private static byte[] Archive()
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write(ArchiveFormat.Encode(new ArchiveHeader(new ClusterId(1), default)));
        for (int i = 0; i < Commands.Length; i++)
        {
            ArchiveFormat.Write(new AppliedEntry(new LogIndex((ulong)i + 1), new Term(1),
                new Stamp(new LogTime(i), new WallTime(i)), Commands[i]), output);
        }
        return output.WrittenSpan.ToArray();
    }

    private static void ReadArchive(byte[] bytes)
    {
        using var file = new MemoryStream(bytes);
        if (ArchiveReader.ReadHeader(file) is not { } header) return;
        var reader = new ArchiveReader(file, header.After);
        while (reader.Next() is not null)
        {
        }
    }
}
