using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit;
using Xunit;
using Xunit.Abstractions;

namespace Hive.EndToEnd.Copies;

[Trait(TestRun.Length, TestRun.Minutes)]
public sealed class CopiesTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Busy_databases_are_sound_after_a_restore_and_outlive_a_drone_that_dies_during_their_pause()
    {
        // On a busy test machine, a drone may be silent and a pause may last for longer than the defaults.
        var options = new RackOptions(Runtime.Process, Tool.Hive, TestLogs.CreateFolder("copies"), ("nodeTimeout", "1m"));
        await using var run = new CopiesRun(options, output.WriteLine);
        await run.StartAsync(scale: 1, volumesFolder: null, CancellationToken.None);
        await run.AllowLongPausesAsync();

        Assert.Equal(1, await run.RestoreBackupsAsync(rounds: 1, CancellationToken.None));
        await run.KillDroneDuringPauseAsync();
    }
}
