using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class PowerCut() : Situation(
    "power-cut", 2, "a machine loses power, and is back before it is missed")
{
    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.PowerOff, scene.LastAsync);
}
