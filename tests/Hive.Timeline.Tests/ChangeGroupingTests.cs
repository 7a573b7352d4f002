using Xunit;

namespace Hive.Timeline.Tests;

/// <summary>
/// Each word is a write: its writer, a colon and its object. The revisions are 1, 2 and so on. A
/// minus marks a deletion, each dot before a word is a pause of 3 seconds, and each tilde one of an hour.
/// </summary>
public sealed class ChangeGroupingTests
{
    private static readonly Dictionary<string, Writer> Writers = new()
    {
        ["id1"] = Writer.OfCommand("ada", "1"),
        ["id2"] = Writer.OfCommand("ada", "2"),
        ["bobs-id1"] = Writer.OfCommand("bob", "1"),
        ["apply"] = Writer.OfProgram("ada", "hive-apply", "shop"),
        ["hive"] = Writer.OfProgram("ada", "hive", "shop"),
        ["elsewhere"] = Writer.OfProgram("ada", "hive", "blog"),
        ["curl"] = Writer.OfProgram("ada", "curl", "shop"),
        ["system"] = Writer.OfProgram(TimelineRecord.HiveUser, "", "shop"),
        ["start"] = Writer.OfRelease("ada", "shop", "web", isStart: true),
        ["helm"] = Writer.OfRelease("ada", "shop", "web", isStart: false),
        ["other-release"] = Writer.OfRelease("ada", "shop", "db", isStart: false),
    };

    [Theory]
    [InlineData("id1:a id2:b id1:c", "1 2 1")]
    [InlineData("id1:a ....id1:a", "1 1")]
    [InlineData("id1:a ~id1:b", "1 2")]
    [InlineData("id1:a bobs-id1:b", "1 2")]
    public void An_id_joins_the_writes_of_one_user(string writes, string numbers) => Assert.Equal(numbers, Number(writes));

    [Theory]
    [InlineData("apply:a hive:b", "1 1")]
    [InlineData("hive:a .hive:b", "1 2")]
    [InlineData("hive:a hive:b hive:a hive:b", "1 1 3 3")]
    [InlineData("hive:a- hive:a hive:b", "1 1 1")]
    [InlineData("hive:a curl:b elsewhere:c hive:d", "1 2 3 1")]
    [InlineData("system:a system:b", "1 2")]
    public void Without_an_id_a_pause_or_a_repeated_object_ends_the_change(string writes, string numbers) =>
        Assert.Equal(numbers, Number(writes));

    [Theory]
    [InlineData("start:v2 helm:a ....helm:v1 helm:v2 start:v3 helm:a", "1 1 1 1 5 5")]
    [InlineData("start:v2 other-release:b helm:a", "1 2 1")]
    public void A_change_of_a_Helm_release_lasts_until_its_next_record(string writes, string numbers) =>
        Assert.Equal(numbers, Number(writes));

    private static string Number(string words)
    {
        var writes = new List<GroupedWrite>();
        DateTimeOffset time = DateTimeOffset.UnixEpoch;
        foreach (string word in words.Split(' '))
        {
            time = time.AddSeconds(3 * word.Count('.')).AddHours(word.Count('~'));
            string[] parts = word.Trim('.', '~', '-').Split(':');
            writes.Add(new GroupedWrite(Writers[parts[0]], writes.Count + 1, time, parts[1], IsDeletion: word.EndsWith('-')));
        }
        return string.Join(' ', ChangeGrouping.Number(writes));
    }
}
