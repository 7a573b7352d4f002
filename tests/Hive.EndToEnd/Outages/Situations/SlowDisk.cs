using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class SlowDisk() : MachineFault(
    "slow-disk", "a write to the disk takes up to two seconds")
{
    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) =>
        scene.FlickerAsync(Trouble.DiskStalled, secondsWith: 2, secondsWithout: 0.05, meanwhile);
}
