using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class FlappingLink() : MachineFault(
    "flapping-link", "a machine is off the network for 6 of every 12 seconds")
{
    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) =>
        scene.FlickerAsync(Trouble.Unplugged, secondsWith: 6, secondsWithout: 6, meanwhile);
}
