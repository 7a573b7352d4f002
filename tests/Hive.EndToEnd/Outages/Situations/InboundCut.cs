using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class InboundCut() : MachineFault(
    "inbound-cut", "a machine can call the others, but they cannot call it")
{
    protected override Task SufferAsync(Scene scene, Func<Task> meanwhile) => scene.SufferAsync(Trouble.InboundCut, meanwhile);
}
