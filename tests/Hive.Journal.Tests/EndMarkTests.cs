using System.Buffers.Binary;
using System.Numerics;
using Hive.Journal.Records;
using Hive.Primitives;
using Xunit;

namespace Hive.Journal.Tests;

/// <summary>The end of a journal: what is an unfinished write, what is a loss, and what is of a later version.</summary>
public class EndMarkTests
{
    private const string MarkFile = "pki/mark";
    private static readonly JournalIdentity Identity = new(new ClusterId(0xC1), new MemberId(7));
    private static readonly JournalLimits Small = new() { SegmentBytes = 1024, RecordBytes = 4096, BatchesPerMarkSync = 4 };

    private static (JournalOpening Opening, EndMark Mark) Open(IDisk disk)
    {
        var mark = EndMark.Open(disk, MarkFile, Identity);
        if (mark.Memory is null) mark.Set(MemberMemory.Intact);
        return (Journal.Open(disk, Identity, Small, FaultPoint.None, mark), mark);
    }

    private static MemoryDisk Written(ulong entries, MemoryDisk? disk = null)
    {
        disk ??= new MemoryDisk();
        using Journal journal = Open(disk).Opening.Journal!;
        while (journal.LastIndex.Value < entries)
        {
            var batch = new JournalBatch();
            batch.Append(new JournalEntry(journal.LastIndex.Next, new Term(1), 0, default, new byte[] { 1, 2, 3 }));
            Assert.Equal(DiskStatus.Ok, journal.Write(batch));
        }
        return disk;
    }

    private static (string Path, byte[] Bytes) LastSegment(MemoryDisk disk) =>
        disk.Files.Where(file => file.Key.EndsWith(".seg", StringComparison.Ordinal)).Select(file => (file.Key, file.Value.Bytes)).Last();

    [Fact]
    public void Loss_of_any_part_of_the_last_segment_is_found()
    {
        MemoryDisk whole = Written(14);
        Assert.False(Open(whole.Copy()).Opening.EndsBeforeMark);
        int used = LastSegment(whole).Bytes.AsSpan().LastIndexOfAnyExcept((byte)0);
        for (int from = 0; from <= used; from += 8)
        {
            MemoryDisk disk = whole.Copy();
            LastSegment(disk).Bytes.AsSpan(from).Clear();
            var (opening, mark) = Open(disk);
            Assert.True(opening.EndsBeforeMark, $"from byte {from}");
            Assert.Equal(MemberMemory.Lost, mark.Memory);
            Assert.Equal(MemberMemory.Lost, Open(disk.AfterPowerCut()).Mark.Memory);
        }
    }

    [Fact]
    public void Old_copy_of_the_journal_is_found()
    {
        MemoryDisk old = Written(3), later = Written(4, old.Copy());
        old.Files.Single(file => file.Key == MarkFile).Value.Bytes = later.Files.Single(file => file.Key == MarkFile).Value.Bytes;
        Assert.True(Open(old).Opening.EndsBeforeMark);
    }

    private static MemoryDisk Rebuilt(ulong entries, ulong random, MemoryDisk? earlier = null)
    {
        var disk = new MemoryDisk();
        if (earlier is not null) CopyMark(earlier, disk);
        disk.CreateDirectory(Segment.Directory);
        using (var mark = EndMark.Open(disk, MarkFile, Identity))
        {
            mark.Set(earlier is null ? MemberMemory.Blank : MemberMemory.Lost);
            Assert.Equal(DiskStatus.Ok, mark.BeginGeneration(disk, random));
        }
        using (var mark = EndMark.Open(Written(entries, disk), MarkFile, Identity)) mark.Set(MemberMemory.Intact);
        return disk;
    }

    private static void CopyMark(MemoryDisk from, MemoryDisk to) =>
        to.Replace(MarkFile, from.Files.Single(file => file.Key == MarkFile).Value.Bytes);

    [Theory]
    [InlineData(1, 2, false)]
    [InlineData(1, 1, true)]
    [InlineData(ushort.MaxValue - 1, ushort.MaxValue - 1, true)]
    public void Longer_copy_from_before_a_rebuild_is_found(ulong firstRandom, ulong secondRandom, bool keptMark)
    {
        MemoryDisk old = Rebuilt(20, firstRandom), rebuilt = Rebuilt(3, secondRandom, keptMark ? old : null);
        Assert.False(Open(rebuilt.Copy()).Opening.EndsBeforeMark);
        Assert.NotEqual(JournalGeneration.Read(old), JournalGeneration.Read(rebuilt));
        CopyMark(rebuilt, old);
        Assert.True(Open(old).Opening.EndsBeforeMark);
    }

    [Fact]
    public void Longer_copy_from_an_earlier_release_is_found()
    {
        MemoryDisk old = Written(20);
        CopyMark(Rebuilt(3, random: 0), old);
        Assert.True(Open(old).Opening.EndsBeforeMark);
    }

    [Fact]
    public void New_mark_takes_the_generation_of_the_journal()
    {
        MemoryDisk disk = Rebuilt(3, random: 5);
        disk.Delete(MarkFile);
        using (var mark = EndMark.Open(disk, MarkFile, Identity))
        {
            Journal.Open(disk, Identity, Small, FaultPoint.None, mark).Journal!.Dispose();
            mark.Set(MemberMemory.Unconfirmed);
        }
        Assert.False(Open(disk).Opening.EndsBeforeMark);
    }

    [Fact]
    public void Power_cut_is_no_loss_and_leaves_the_mark_a_bounded_distance_behind()
    {
        for (ulong entries = 1; entries <= 20; entries++)
        {
            MemoryDisk running = Written(entries), cut = running.AfterPowerCut();
            ulong behind = EndMark.Open(running, MarkFile, Identity).Batch - EndMark.Open(cut, MarkFile, Identity).Batch;
            Assert.InRange(behind, 0UL, (ulong)Small.BatchesPerMarkSync + 1);
            Assert.False(Open(cut).Opening.EndsBeforeMark);
        }
    }

    [Fact]
    public void Mark_of_another_member_or_with_a_changed_bit_says_nothing()
    {
        MemoryDisk disk = Written(3);
        Assert.False(EndMark.Open(disk, MarkFile, Identity with { Member = new MemberId(8) }).Exists);
        byte[] bytes = disk.Files.Single(file => file.Key == MarkFile).Value.Bytes;
        for (int at = 0; at < bytes.Length; at++)
        {
            bytes[at] ^= 4;
            Assert.True(EndMark.Open(disk, MarkFile, Identity) is { Exists: true, Memory: null, Batch: 0 });
            bytes[at] ^= 4;
        }
    }

    [Theory]
    [InlineData(9, 3, 0)]
    [InlineData(9, 3, 4)]
    [InlineData(8, 77, 4)]
    public void Record_of_a_later_version_or_kind_stops_the_opening_and_changes_no_file(int field, byte value, int firstChanged)
    {
        MemoryDisk disk = Written(3);
        byte[] bytes = LastSegment(disk).Bytes;
        for (int at = 0, record = 0; RecordFrame.TryRead(bytes.AsSpan(at), 1, at, 4096, out RecordFrame frame); at += frame.Size, record++)
        {
            if (record < firstChanged) continue;
            bytes[at + field] = value;
            uint seed = BitOperations.Crc32C(BitOperations.Crc32C(uint.MaxValue, 1UL), (ulong)at);
            uint checksum = Checksums.Extend(seed, bytes.AsSpan(at + 4, RecordFrame.HeaderBytes - 4 + frame.PayloadBytes));
            BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(at), checksum);
        }
        var before = disk.Files.Select(file => (file.Key, Convert.ToHexString(file.Value.Bytes))).ToArray();
        JournalOpening opening = Open(disk).Opening;
        Assert.Equal(JournalOpenCode.UnknownVersion, opening.Code);
        Assert.Contains("later version", opening.Detail, StringComparison.Ordinal);
        Assert.Equal(before, disk.Files.Select(file => (file.Key, Convert.ToHexString(file.Value.Bytes))));
    }
}
