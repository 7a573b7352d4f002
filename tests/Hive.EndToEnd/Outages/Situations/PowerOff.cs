using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class PowerOff() : MachineFault(
    "power-off", "a machine is off. The table compares each other fault with this one")
{
    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) => scene.SufferAsync(Trouble.PowerOff, meanwhile);
}
