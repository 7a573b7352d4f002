using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class NodeGap() : Situation(
    "node-gap", 12, "a machine is taken off the network")
{
    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.Unplugged, scene.LastAsync);
}
