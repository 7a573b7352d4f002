using Hive.Simulation.Checkers;
using Hive.Simulation.Machines;
using Hive.Simulation.World;
using Xunit;

namespace Hive.Simulation.Stalls;

public sealed class StarvationTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Leader_that_lacks_CPU_hands_over_unless_all_members_do(bool areAllStarved)
    {
        var timeline = new Timeline();
        var random = new SimRandom(1);
        QueensPlan plan = QueensPlan.Draw(random, without: Faults.OfQueens, length: null);
        plan = plan with { Members = 3, Learners = 0, Versions = Versions.New };
        var cluster = new Cluster(timeline, new Trace(timeline, null), random, plan, Mutant.None, new CommittedLog(new KeyModel()));
        timeline.RunUntil(TimeSpan.FromSeconds(5));
        SimMember leader = cluster.Leader!;

        while (timeline.Now < TimeSpan.FromSeconds(30))
        {
            foreach (SimMember member in areAllStarved ? cluster.Members : [leader]) member.Pause(TimeSpan.FromMilliseconds(150));
            timeline.RunUntil(timeline.Now + TimeSpan.FromMilliseconds(180));
        }

        Assert.Equal(areAllStarved, cluster.Leader == leader);
        Assert.Equal(areAllStarved, leader.Core!.HandedOver.Times == 0);
    }
}
