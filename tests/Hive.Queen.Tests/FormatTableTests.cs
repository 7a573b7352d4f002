using System.Reflection;
using Hive.Raft;
using Hive.Store;
using Xunit;

namespace Hive.Queen.Tests;

public sealed class FormatTableTests
{
    /// <summary>The highest kind of each family at each released level. These numbers never change.</summary>
    private static readonly Dictionary<FormatFamily, byte[]> Released = new()
    {
        [FormatFamily.Command] = [13, 14, 14, 15, 15, 17],
        [FormatFamily.Guard] = [5, 6, 6, 6, 6, 7],
        [FormatFamily.Operation] = [4, 4, 4, 4, 4, 4],
        [FormatFamily.Entry] = [2, 2, 2, 2, 2, 2],
        [FormatFamily.JournalRecord] = [6, 6, 6, 6, 6, 6],
        [FormatFamily.StateItem] = [10, 10, 10, 10, 10, 11],
        [FormatFamily.Message] = [20, 20, 22, 22, 22, 28],
        [FormatFamily.PeerFrame] = [9, 9, 9, 9, 9, 9],
    };

    private static IEnumerable<(string Name, byte Kind)> Constants(Type inAssembly, string type) =>
        inAssembly.Assembly.GetType(type, throwOnError: true)!.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(field => field.IsLiteral && field.GetRawConstantValue() is byte)
            .Select(field => (field.Name, (byte)field.GetRawConstantValue()!));

    /// <summary>The kinds that the codecs declare.</summary>
    private static IEnumerable<(string Name, byte Kind)> Declared(FormatFamily family)
    {
        var commands = Constants(typeof(Command), "Hive.Store.CommandCodec").ToLookup(
            one => one.Name != "Guarded" && one.Name.StartsWith("Guard", StringComparison.Ordinal));
        string[] flags = ["PrevKv", "IgnoreValue", "IgnoreLease", "AllPutFlags", "KeysOnly", "CountOnly", "HasFilters", "AllRangeFlags"];
        return family switch
        {
            FormatFamily.Command => commands[false],
            FormatFamily.Guard => commands[true].Select(one => (one.Name["Guard".Length..], one.Kind)),
            FormatFamily.Operation => Constants(typeof(Command), "Hive.Store.OperationCodec").Where(one => !flags.Contains(one.Name)),
            FormatFamily.Entry => Constants(typeof(Entry), "Hive.Raft.EntryKind"),
            FormatFamily.JournalRecord => Constants(typeof(Journal.Journal), "Hive.Journal.Records.RecordKind"),
            FormatFamily.StateItem => Constants(typeof(Command), "Hive.Store.Transfer.StateFormat"),
            FormatFamily.Message => Constants(typeof(Entry), "Hive.Raft.MessageCodec+Kind"),
            _ => Constants(typeof(QueenServer), "Hive.Queen.Peers.PeerFrameKind"),
        };
    }

    public static TheoryData<FormatFamily> Families() => [.. Enum.GetValues<FormatFamily>()];

    [Theory]
    [MemberData(nameof(Families))]
    public void Every_kind_of_a_codec_has_a_level(FormatFamily family) => Assert.Equal(
        Declared(family).OrderBy(one => one.Kind), FormatTable.Rows.Where(row => row.Family == family).Select(row => (row.Name, row.Kind)));

    [Fact]
    public void No_kind_is_added_to_a_released_level()
    {
        foreach (FormatRow row in FormatTable.Rows)
        {
            int first = Array.FindIndex(Released[row.Family], highest => row.Kind <= highest) + 1;
            Assert.True(first == 0 ? (int)row.Level > Released[row.Family].Length : (int)row.Level == first,
                $"{row}: released programs of that level cannot read it, or earlier ones can");
            Assert.True(row.Level <= FormatTable.Newest);
        }
    }
}
