using Hive.EndToEnd.Outages.Suite;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class DeadNode() : Situation(
    "dead-node", 30, "a machine is off, and its web pod must be replaced")
{
    public override Task RunAsync(Scene scene) => scene.DieAsync();
}
