using Hive.EndToEnd.Suites;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Copies;

[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class CopiesTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Busy_databases_are_sound_after_a_restore_and_outlive_a_drone_that_dies_during_their_pause() =>
        Assert.Equal(2, await SuiteRun.MustPassAsync(new CopiesSuite(), "--rounds 1 --patient --shrink-minutes 0", output.WriteLine));
}
