using Xunit;

namespace Hive.EndToEnd.Upgrading;

/// <summary>The scene of the last release from <see cref="InstalledUpgrades"/>. CI runs it for every commit.</summary>
[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class LastReleaseUpgradeTests
{
    [Fact]
    public async Task Installed_machines_of_the_last_release_get_this_program_without_a_failed_request()
    {
        Needs.Root();
        var cluster = new UpgradeCluster { Size = 3, Release = await InstalledUpgrades.FindReleaseAsync() };
        try
        {
            await cluster.InitializeAsync();
            await InstalledUpgrades.ToNativeAsync(cluster, raisesLevel: true);
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }
}
