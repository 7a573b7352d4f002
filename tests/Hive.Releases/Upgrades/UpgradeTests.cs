using Xunit;

namespace Hive.Releases.Upgrades;

/// <summary>A running cluster of the last release is upgraded to this build.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class UpgradeTests
{
    [Fact]
    public async Task Service_answers_every_request_while_the_queens_of_the_last_release_are_upgraded_and_emptied()
    {
        Needs.Root();

        string? failure = await UpgradeCommand.TryAsync(UpgradeCommand.Scenes["service"]);

        Assert.True(failure is null, failure);
    }
}
