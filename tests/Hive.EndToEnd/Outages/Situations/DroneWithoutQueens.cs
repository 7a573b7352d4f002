using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class DroneWithoutQueens() : Situation(
    "drone-without-queens", 25, "a drone is killed, and must serve again while all queens are away")
{
    public override Task RunAsync(Scene scene) => scene.Rack.AllSufferAsync(Trouble.QueenKilled, async () =>
    {
        await scene.Machine.SufferAsync(Trouble.DroneKilled, () => scene.PauseAsync(1));
        await scene.ExpectServingAsync();
        await scene.LastAsync();
    });
}
