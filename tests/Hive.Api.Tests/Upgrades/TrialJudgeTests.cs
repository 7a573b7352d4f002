using Hive.Upgrades;
using Xunit;

namespace Hive.Api.Tests.Upgrades;

public sealed class TrialJudgeTests
{
    /// <param name="looks">One for each ten seconds; + is a healthy one.</param>
    [Theory]
    [InlineData("++++", "Open Open CheckAgain Passed")]
    [InlineData("-----", "Open Open Open Open Failed")]
    [InlineData("++-+-", "Open Open Open Open Failed")]
    [InlineData("---+++---+", "Open Open Open Open Open CheckAgain Open Open Open Passed")]
    [InlineData("+++----", "Open Open CheckAgain Open Open Open Failed")]
    public void Trial_needs_two_passes_and_gives_each_the_whole_timeout(string looks, string verdicts)
    {
        var judge = new TrialJudge(new(Steady: TimeSpan.FromSeconds(20), Timeout: TimeSpan.FromSeconds(40)));

        Assert.Equal(verdicts, string.Join(' ', looks.Select((look, at) => judge.Look(TimeSpan.FromSeconds(10 * at), look == '+'))));
    }
}
