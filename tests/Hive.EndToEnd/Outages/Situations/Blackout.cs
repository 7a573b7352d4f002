using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class Blackout() : Situation(
    "blackout", 30, "all machines lose power, and one starts later than the others")
{
    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.PowerOff, async () =>
    {
        await Rack.SufferAsync(scene.Others, Trouble.PowerOff, () => scene.PauseAsync(2));
        await scene.LastAsync();
    });
}
