using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class EngineLate() : Situation(
    "engine-late", 20, "a machine loses power, and its engine starts long after its drone")
{
    public override bool NeedsEngine => true;

    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.EngineKilled, async () =>
    {
        await scene.Machine.SufferAsync(Trouble.PowerOff, () => scene.PauseAsync(2));
        await scene.LastAsync();
    });
}
