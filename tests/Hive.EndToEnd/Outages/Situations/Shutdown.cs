using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class Shutdown() : MachineFault(
    "shutdown", "a machine is shut down in order")
{
    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) =>
        scene.SufferAsync(Trouble.ShuttingDown, () => scene.StopInOrderAsync(meanwhile));
}
