using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class EngineFrozen() : Situation(
    "engine-frozen", 30, "a machine's engine does not answer, so probes cannot run")
{
    public override bool NeedsEngine => true;

    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.EngineFrozen, scene.LastAsync);
}
