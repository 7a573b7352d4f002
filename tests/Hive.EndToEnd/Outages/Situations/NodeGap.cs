using Hive.EndToEnd.Outages.Suite;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class NodeGap() : Situation(
    "node-gap", 12, "a machine is taken off the network")
{
    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.Unplugged, scene.LastAsync);
}
