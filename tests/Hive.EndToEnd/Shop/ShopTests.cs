using Hive.EndToEnd.Suites;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Shop;

public sealed class ShopTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Shop_keeps_its_orders_through_a_good_push_a_broken_one_and_a_restart_of_its_database()
    {
        const string Words = "--steps ship-same-tag,ship-broken-same-tag,restart-database --patient";

        Assert.Equal(3, await SuiteRun.MustPassAsync(new ShopSuite(), Words, output.WriteLine));
    }
}
