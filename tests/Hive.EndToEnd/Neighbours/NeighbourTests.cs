using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Neighbours;

public sealed class NeighbourTests
{
    [Fact]
    public async Task Seeded_objects_of_one_namespace_harm_neither_its_neighbour_nor_the_machine()
    {
        await using Site site = await Site.StartAsync(isDualStack: true, machines: 1);
        await using var run = NeighbourRun.On(site, await site.StartClusterAsync(Site.Address(1)), Poll.Limit);
        await run.StartAsync();

        foreach (int[] seeds in Enumerable.Range(1, 60).Chunk(20)) await run.PlayAsync(seeds);

        Assert.InRange(run.Accepted, 60, int.MaxValue);
    }
}
