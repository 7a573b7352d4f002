using Hive.EndToEnd.Suites;
using Hive.TestKit.Racks;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Troubles.Breaking;

/// <summary>A few seeds of <c>./test troubles</c>. Their outcome does not depend on the speed of the machine.</summary>
public sealed class SeededChangeTests(ITestOutputHelper output)
{
    private static readonly int[] Harmful = [4, 10, 20], Harmless = [3, 9];

    [Fact]
    public async Task Failing_requests_are_red_and_name_their_change_and_working_ones_are_not()
    {
        int[] seeds = [.. Harmful, .. Harmless];
        Pace pace = Pace.Patient with { Harmful = Harmful };

        await using Site site = await Site.StartAsync(machines: Trials.Machines);
        ClusterAccess cluster = await Trials.StartClusterAsync(site);

        Trial[] trials = await Trials.RunAsync(cluster, seeds, seeds.Length, pace, output.WriteLine, CancellationToken.None);

        Assert.All(trials, trial => Assert.True(trial.Misses.Count == 0, $"{trial}"));
        Assert.Equal(Harmful, trials.Where(trial => trial.Failure is not null).Select(trial => trial.Seed));
    }
}
