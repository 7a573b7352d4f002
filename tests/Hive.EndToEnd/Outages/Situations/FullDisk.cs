using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class FullDisk() : MachineFault(
    "full-disk", "the disk is full")
{
    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) => scene.SufferAsync(Trouble.DiskFull, () => Task.WhenAll(
        meanwhile(), scene.ExpectConditionAsync("DiskPressure", isTrue: scene.Parts.HasFlag(Parts.Drone))));
}
