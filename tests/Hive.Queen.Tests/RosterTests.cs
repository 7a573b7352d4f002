using System.Buffers.Binary;
using Hive.Journal.Records;
using Hive.Platform;
using Hive.Queen.Storage;
using Hive.Raft;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class RosterTests : IDisposable
{
    /// <summary>Level 3: members 1, 2 and 3 of cluster 0xBEE, at index 7 of term 2. Never change it.</summary>
    private const string Sample = "486976654D627233EE0B0000000000000700000000000000020000000000000003010000000200000003000000FECC58FB";

    private static readonly ClusterId Cluster = new(0xBEE);
    private readonly string _folder = Directory.CreateTempSubdirectory("hive-roster-").FullName;

    private string OwnFile => Path.Combine(_folder, "one.members");

    private Roster Open(string member = "one", ClusterId? cluster = null) =>
        new(new LinuxDisk(_folder), member + ".founded", cluster ?? Cluster);

    private static KnownMembers At(ulong index, ulong term, params ulong[] members) =>
        new(new EntryId(new LogIndex(index), new Term(term)), Raft.Membership.Of(members));

    private static string Shown(KnownMembers? known) => known is null ? "" : $"{known.At} {string.Join(',', known.Membership.Voters)}";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Sample_of_level_3_is_read_and_written()
    {
        Open().Advance(At(7, 2, 1, 2, 3));
        Assert.Equal(Sample, Convert.ToHexString(File.ReadAllBytes(OwnFile)));
        Assert.Equal("7/2 1,2,3", Shown(Open().ReadOwn()));
    }

    [Fact]
    public void Older_membership_replaces_it_only_after_the_log_began_again()
    {
        Open().Advance(At(7, 2, 1, 2, 3));
        Roster roster = Open();
        roster.ReadOwn();
        roster.Continue(At(8, 2, 1).At);
        roster.Advance(At(3, 1, 1));
        Assert.Equal("7/2 1,2,3", Shown(Open().ReadOwn()));

        roster.Continue(default);
        roster.Advance(At(3, 1, 1));
        Assert.Equal("3/1 1", Shown(Open().ReadOwn()));
    }

    [Fact]
    public void Newest_copy_of_the_same_cluster_is_chosen()
    {
        Open("two").Advance(At(9, 1, 1, 2));
        Open("three").Advance(At(7, 2, 1, 2, 3));
        Open("foreign", new ClusterId(5)).Advance(At(70, 20, 8));
        Assert.Null(Open().ReadOwn());
        Assert.Equal("7/2 1,2,3", Shown(Open().ReadAny()));
    }

    [Fact]
    public void Damaged_or_shortened_copy_is_not_used()
    {
        byte[] whole = Convert.FromHexString(Sample);
        for (int at = 0; at < whole.Length; at++)
        {
            File.WriteAllBytes(OwnFile, whole[..at]);
            Assert.Null(Open().ReadOwn());
            File.WriteAllBytes(OwnFile, [.. whole[..at], (byte)(whole[at] ^ 4), .. whole[(at + 1)..]]);
            Assert.Null(Open().ReadOwn());
        }
    }

    [Fact]
    public void Copy_of_a_later_level_stops_the_reader()
    {
        byte[] later = Convert.FromHexString(Sample);
        later[7] = (byte)('1' + (int)FormatTable.Newest);
        BinaryPrimitives.WriteUInt32LittleEndian(later.AsSpan(^4), Checksums.Extend(uint.MaxValue, later.AsSpan(..^4)));
        File.WriteAllBytes(OwnFile, later);
        Assert.Throws<UnknownFormatException>(() => Open().ReadOwn());
    }
}
