using Hive.Primitives;
using Xunit;

namespace Hive.Journal.Tests;

public class SnapshotTests
{
    private static readonly JournalLimits Small = new() { SnapshotChunkBytes = 32 };

    private static SnapshotFiles Files(IDisk disk, ulong cluster = 1) =>
        new(disk, new JournalIdentity(new ClusterId(cluster), new MemberId(7)), Small, FaultPoint.None);

    private static SnapshotInfo Write(IDisk disk, ulong index, int bytes)
    {
        using SnapshotWriter writer = Files(disk).Begin(new LogPosition(new LogIndex(index), new Term(2)), "head"u8)!;
        for (int i = 0; i < bytes; i++) Assert.Equal(DiskStatus.Ok, writer.Write([(byte)i]));
        return writer.Finish()!;
    }

    [Theory]
    [InlineData(0)]
    [InlineData(31)]
    [InlineData(32)]
    [InlineData(100)]
    public void Snapshot_survives_a_power_cut_unchanged(int bytes)
    {
        var disk = new MemoryDisk();
        Write(disk, 10, bytes);
        SnapshotFiles files = Files(disk.AfterPowerCut());
        SnapshotInfo found = files.FindNewest([])!;
        Assert.Equal(10UL, found.Position.Index.Value);
        Assert.Equal("head"u8.ToArray(), found.Header.ToArray());
        using SnapshotReader reader = files.Open(found.Path)!;
        var content = new List<byte>();
        while (reader.Next() is { } piece) content.AddRange(piece.Span);
        Assert.True(reader.IsComplete);
        Assert.Equal(Enumerable.Range(0, bytes).Select(i => (byte)i), content);
    }

    [Theory]
    [InlineData(false, 10UL)]
    [InlineData(true, 20UL)]
    public void Start_loads_a_received_snapshot_only_if_it_was_published(bool isPublished, ulong loaded)
    {
        var disk = new MemoryDisk();
        Write(disk, 10, bytes: 1);
        using SnapshotWriter writer = Files(disk).Begin(new LogPosition(new LogIndex(20), new Term(1)), "head"u8)!;
        UnpublishedSnapshot received = writer.Complete()!;

        if (isPublished) received.Publish();

        Assert.Equal(loaded, Files(disk.AfterPowerCut()).FindNewest([])!.Position.Index.Value);
    }

    [Theory]
    [InlineData(20UL, 1)]
    [InlineData(21UL, 0)]
    public void Refused_snapshot_goes_when_the_state_has_passed_it(ulong applied, int filesLeft)
    {
        var disk = new MemoryDisk();
        SnapshotFiles files = Files(disk);
        using SnapshotWriter writer = files.Begin(new LogPosition(new LogIndex(20), new Term(1)), "head"u8)!;
        writer.Complete();

        files.DeleteRefused(new LogIndex(applied));

        Assert.Equal(filesLeft, disk.Files.Count());
    }

    [Fact]
    public void Unsynced_part_of_a_snapshot_is_limited()
    {
        var limits = Small with { SnapshotUnsyncedBytes = 500 };
        var disk = new MemoryDisk();
        var files = new SnapshotFiles(disk, new JournalIdentity(new ClusterId(1), new MemberId(7)), limits, FaultPoint.None);
        using SnapshotWriter writer = files.Begin(new LogPosition(new LogIndex(10), new Term(2)), default)!;
        for (int i = 0; i < 100; i++)
        {
            Assert.Equal(DiskStatus.Ok, writer.Write(new byte[limits.SnapshotChunkBytes]));
            MemoryDisk.Content part = Assert.Single(disk.Files).Value;
            Assert.InRange(part.Bytes.Length - part.Durable.Length, 0, limits.SnapshotUnsyncedBytes);
        }
        Assert.NotNull(writer.Finish());
    }

    [Fact]
    public void Damaged_snapshot_is_reported_and_the_previous_one_is_used()
    {
        var disk = new MemoryDisk();
        Write(disk, 10, 50);
        SnapshotInfo newest = Write(disk, 20, 50);
        byte[] bytes = disk.Files.Single(f => f.Key == newest.Path).Value.Bytes;
        for (int bit = 0; bit < bytes.Length * 8; bit++)
        {
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            var damaged = new List<string>();
            Assert.Equal(10UL, Files(disk).FindNewest(damaged)!.Position.Index.Value);
            Assert.Single(damaged);
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
        }
        Assert.Equal(20UL, Files(disk).FindNewest([])!.Position.Index.Value);
    }

    [Fact]
    public void Unfinished_snapshot_is_deleted()
    {
        var disk = new MemoryDisk();
        SnapshotWriter writer = Files(disk).Begin(new LogPosition(new LogIndex(5), new Term(1)), default)!;
        writer.Write(new byte[100]);
        Assert.Null(Files(disk).FindNewest([]));
        Files(disk).Prepare();
        Assert.Empty(disk.Files);
        writer.Dispose();
    }

    [Fact]
    public void Only_the_newest_snapshots_are_kept()
    {
        var disk = new MemoryDisk();
        for (ulong i = 1; i <= 5; i++) Write(disk, i, 10);
        Files(disk).DeleteOld(new LogPosition(new LogIndex(5), new Term(2)));
        Assert.Equal(2, disk.Files.Count());
        Assert.Equal(5UL, Files(disk).FindNewest([])!.Position.Index.Value);
    }

    // Found by the simulator: four snapshots had arrived while the disk was full. When the first was installed, the second
    // was deleted, and the member crashed when it tried to install it.
    [Fact]
    public void Received_snapshot_is_not_deleted_before_it_is_installed()
    {
        var disk = new MemoryDisk();
        for (ulong i = 1; i <= 6; i++) Write(disk, i, 10);
        Files(disk).DeleteOld(new LogPosition(new LogIndex(3), new Term(2)));
        Assert.Null(Files(disk).Find(new LogPosition(new LogIndex(1), new Term(2))));
        for (ulong i = 2; i <= 6; i++) Assert.NotNull(Files(disk).Find(new LogPosition(new LogIndex(i), new Term(2))));
    }

    [Fact]
    public void Snapshot_of_another_cluster_is_rejected()
    {
        var disk = new MemoryDisk();
        Write(disk, 10, 50);
        Assert.Null(Files(disk, cluster: 2).FindNewest([]));
    }

    [Fact]
    public void Snapshot_that_fills_the_disk_leaves_no_file()
    {
        var disk = new MemoryDisk { Room = 100 };
        using (SnapshotWriter writer = Files(disk).Begin(new LogPosition(new LogIndex(5), new Term(1)), default)!)
        {
            Assert.Equal(DiskStatus.NoSpace, writer.Write(new byte[500]));
            Assert.Null(writer.Finish());
        }
        Assert.Empty(disk.Files);
    }

    /// <summary>
    /// The disk may be full at any chunk, and have free space again later. A snapshot with a
    /// missing chunk must never get its final name.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Snapshot_fails_permanently_after_a_full_disk(int fullAt)
    {
        var disk = new MemoryDisk();
        void FillAt(int write) => disk.FullAfter = write == fullAt ? 0 : null;
        FillAt(0);
        using (SnapshotWriter writer = Files(disk).Begin(new LogPosition(new LogIndex(5), new Term(1)), default)!)
        {
            for (int chunk = 1; chunk <= 3; chunk++)
            {
                FillAt(chunk);
                Assert.Equal(fullAt <= chunk ? DiskStatus.NoSpace : DiskStatus.Ok, writer.Write(new byte[20]));
            }
            FillAt(4);
            Assert.Null(writer.Finish());
        }
        Assert.Empty(disk.Files);
    }
}
