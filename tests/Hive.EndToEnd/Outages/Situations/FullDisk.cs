using Hive.EndToEnd.Outages.Suite;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class FullDisk() : Situation(
    "full-disk", 25, "the disk of a machine's queen, drone, engine and volumes is full")
{
    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(
        Trouble.DiskFull, () => Task.WhenAll(scene.LastAsync(), scene.ExpectConditionAsync("DiskPressure", isTrue: true)));
}
