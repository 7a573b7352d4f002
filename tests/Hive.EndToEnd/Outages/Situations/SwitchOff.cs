using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class SwitchOff() : Situation(
    "switch-off", 15, "no machine reaches any other")
{
    public override Task RunAsync(Scene scene) => scene.Rack.AllSufferAsync(Trouble.Unplugged, scene.LastAsync);
}
