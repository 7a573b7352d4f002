using FsCheck;
using FsCheck.Fluent;
using Hive.Store;
using Xunit;

namespace Hive.Timeline.Tests;

public sealed class RecordCodecTests
{
    private static KeyValue Version(byte[] value) => new("/k"u8.ToArray(), value, new Revision(2), new Revision(5), 1, LeaseId.None);

    private static byte[] Frame(byte[] before, byte[] after)
    {
        using var frame = new MemoryStream();
        RecordCodec.Write(new TimelineRecord(new RecordHead(new Position(6, 1), Recording.Start, RecordType.Changed, "/k"))
        {
            User = "jürgen",
            Lines = ["a", ""],
            Before = Version(before),
            After = Version(after),
        }, frame);
        return frame.ToArray();
    }

    [Fact]
    public void Both_versions_come_back_whatever_they_share() => Prop.ForAll<byte[], byte[], byte[]>((shared, old, changed) =>
    {
        byte[] before = [.. shared, .. old, .. shared, .. shared], after = [.. shared, .. changed, .. shared, .. shared];
        TimelineRecord read = RecordCodec.Read(Frame(before, after))!;
        return read.Before!.Value.Span.SequenceEqual(before) && read.After!.Value.Span.SequenceEqual(after)
            && read is { User: "jürgen", Lines: ["a", ""], Head.Position.Revision: 6, After.ModRevision.Value: 5 };
    }).Check(Config.QuickThrowOnFailure.WithReplay(1, 1));

    [Fact]
    public void A_small_change_of_a_large_object_is_stored_once()
    {
        byte[] before = new byte[100_000], after = new byte[100_000];
        after[50_000] = 1;
        Assert.InRange(Frame(before, after).Length, 100_000, 100_200);
    }

    [Fact]
    public void Every_changed_byte_and_every_cut_is_noticed()
    {
        byte[] frame = Frame([1, 2, 3], [1, 4, 3]);
        for (int at = 0; at < frame.Length; at++)
        {
            byte[] damaged = [.. frame];
            damaged[at] ^= 0x10;
            Assert.Null(RecordCodec.Read(damaged));
            Assert.Null(RecordCodec.Read(frame[..at]));
        }
    }
}
