using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class AllPaused() : CommonDelay(
    "all-paused", 10, "all queens and drones are stopped together, while their clocks run on")
{
    protected override Task DelayAsync(Scene scene) => scene.Rack.AllSufferAsync(Trouble.PausedWithAll, scene.LastAsync);
}
