using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class DroneRestart() : Situation(
    "drone-restart", 5, "a drone is stopped in order, as for an upgrade")
{
    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.DroneStopped, scene.LastAsync);
}
