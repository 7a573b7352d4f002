using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class EngineKilled() : Situation(
    "engine-killed", 20, "a machine's engine is killed")
{
    public override bool NeedsEngine => true;

    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.EngineKilled, scene.LastAsync);
}
