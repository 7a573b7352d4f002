using Hive.EndToEnd.Suites;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Failovers;

public sealed class StandbyTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Shop_moves_to_its_standby_after_a_power_cut_and_the_kept_files_have_each_lost_order()
    {
        // The failover waits for this time-out, and a drone on a busy machine must not reach it.
        const string Words = "--steps primary-power --patient --node-timeout 20s";

        Assert.Equal(1, await SuiteRun.MustPassAsync(new StandbySuite(), Words, output.WriteLine));
    }
}
