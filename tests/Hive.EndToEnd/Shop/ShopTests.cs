using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Shop;

public sealed class ShopTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Shop_keeps_its_orders_through_a_good_push_a_broken_one_and_a_restart_of_its_database()
    {
        // On a busy test machine, a drone may be silent for longer than the default.
        var options = new RackOptions(Runtime.Process, Tool.Hive, TestLogs.CreateFolder("shop"), ("nodeTimeout", "1m"));
        var run = new ShopRun(options, seed: 1, output.WriteLine) { IsIndependentOfSpeed = true };
        string[] names = ["ship-same-tag", "ship-broken-same-tag", "restart-database"];

        await run.RunAsync(ShopStep.All.Where(step => names.Contains(step.Name)), CancellationToken.None);

        Assert.Equal(names.Length, run.Passed);
    }
}
