using Hive.EndToEnd.Suites;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Holdings;

public sealed class YearsTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Small_machine_holds_nothing_without_an_owner_after_each_step()
    {
        const string Words = "--passes 1 --pods 20 --staying 10 --shrink-minutes 0";

        int moves = await SuiteRun.MustPassAsync(new YearsSuite(), Words, output.WriteLine);

        Assert.Equal(YearStep.First.Count + YearStep.All.Count(step => step.IsDrawn), moves);
    }
}
