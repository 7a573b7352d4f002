using Hive.EndToEnd.Outages.Suite;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class StoppedServices() : MachineFault(
    "stopped-services", "drone and queen are stopped in order, and then the machine loses power")
{
    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) => scene.StopInOrderAsync(meanwhile);
}
