using Xunit;

namespace Hive.Queen.Tests;

public sealed class HeldLevelTests
{
    [Fact]
    public async Task Level_rises_only_when_the_upgrade_lets_go()
    {
        FormatLevel? held = FormatLevel.Authors;
        await using LocalCluster cluster = await LocalCluster.StartAsync(3, start: false);
        cluster.OptionsOf = (_, options) => options with { HeldLevel = _ => held };
        for (int at = 0; at < cluster.Size; at++) await cluster.StartMemberAsync(at);

        await cluster.Eventually(() => cluster[0].Status.Members.Count(member => member.Entries > 0) == 3, "all have announced a level");
        Assert.Equal(FormatLevel.Authors, cluster[0].Status.Level);
        Assert.Equal(FormatLevel.Authors, cluster[0].Status.ReachedLevel);
        string stated = await File.ReadAllTextAsync(Path.Combine(cluster.DirectoryOf(0), "format"));
        Assert.DoesNotContain($"level {(int)FormatTable.Newest}", stated, StringComparison.Ordinal);

        held = null;
        await cluster.Eventually(() => cluster[0].Status.Level == FormatTable.Newest, "the newest level");
    }
}
