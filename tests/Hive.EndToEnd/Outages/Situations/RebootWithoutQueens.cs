using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class RebootWithoutQueens() : Situation(
    "reboot-without-queens", 10, "a machine loses power, and its pods must serve again while all queens are away")
{
    public override Task RunAsync(Scene scene) => scene.Rack.AllSufferAsync(Trouble.QueenKilled, async () =>
    {
        await scene.Machine.SufferAsync(Trouble.PowerOff, () => scene.PauseAsync(2));
        await scene.ExpectServingAsync();
        await scene.LastAsync();
    });
}
