using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class DroneKilled() : Situation(
    "drone-killed", 15, "a drone is killed")
{
    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.DroneKilled, scene.LastAsync);
}
