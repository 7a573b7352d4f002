using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Suites;

[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class MixedTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Shop_keeps_its_orders_through_a_backup_and_a_new_version_beside_a_killed_leader()
    {
        const string Words = "--steps shop/ship-new-tag+outages/leader-killed,shop/back-up --node-timeout 1m";

        Assert.Equal(3, await SuiteRun.MustPassAsync(new MixedSuite(), Words, output.WriteLine));
    }
}
